#include "privacy/site_record.h"

#include "base/fail.h"
#include "base/file.h"
#include "base/json/json_values.h"
#include "data/row_groups.h"
#include "wire/short_header.h"

#include <errno.h>
#include <p2popt/unstable/masks.h>
#include <p2popt/unstable/swarm_details.h>
#include <sodium.h>
#include <stdio.h>
#include <sys/stat.h>
#include <time.h>

/* The messages of one kind to one receiver. */
typedef struct {
    int is_announced;
    uint64_t count, bytes;
    time_t first, last;
} message_tally;

struct p2pi_site_record {
    FILE *file;
    size_t nodes, rank;
    message_tally of[][P2PI_KIND_END]; /* by receiver. The requester follows the nodes */
};

/* ---- the facts of a run */

static void
hash_file(const char *path, char *text, size_t cap)
{
    uint8_t block[1 << 14], hash[crypto_generichash_BYTES_MIN];
    crypto_generichash_state state;
    FILE *file = fopen(path, "re");
    size_t len;

    if (file == NULL)
        return;
    crypto_generichash_init(&state, NULL, 0, sizeof hash);
    while ((len = fread(block, 1, sizeof block, file)) > 0)
        crypto_generichash_update(&state, block, len);
    crypto_generichash_final(&state, hash, sizeof hash);
    if (!ferror(file))
        sodium_bin2hex(text, cap, hash, sizeof hash);
    fclose(file);
}

void
p2pi_run_facts_of(p2pi_run_facts *out, const p2p_swarm *swarm, const p2pi_scan *scan)
{
    const unsigned long long groups = p2pi_row_groups_digest(scan);

    *out = (p2pi_run_facts){ .rows = scan->rows, .sites = p2p_swarm_size(swarm) };
    snprintf(out->cells, sizeof out->cells, "%016llx", (unsigned long long)scan->digest);
    snprintf(out->selection, sizeof out->selection, "%016llx", (unsigned long long)scan->selection);
    if (groups != 0)
        snprintf(out->groups, sizeof out->groups, "%016llx", groups);
    if (sodium_init() >= 0)
        hash_file(scan->origin.input.file, out->file, sizeof out->file);
}

static json_t *
sites_of(const p2p_swarm *swarm)
{
    json_t *sites = json_array();

    for (size_t i = 0; i < p2p_swarm_size(swarm); i++)
        json_array_append_new(sites, json_pack("{s:I, s:o, s:o, s:o}", "rank", (json_int_t)i, "name",
                                               json_text(p2p_swarm_node_name(swarm, i)), "endpoint",
                                               json_text(p2p_swarm_endpoint(swarm, i)), "key",
                                               json_text(p2p_swarm_public_key(swarm, i))));
    return sites;
}

/* ---- reading */

typedef struct {
    p2pi_run_facts started, last;
} history;

typedef struct {
    size_t rank;
    json_t *sites;        /* of the present swarm */
    history own, earlier; /* of this rank, and of other ranks in other swarms */
} record_reading;

/* Other lines are ignored, because a full disk or a crash may have cut one short. */
static void
read_line(record_reading *self, const char *line)
{
    json_t *entry = json_loads(line, 0, NULL), *sites;
    history *h =
        json_integer_value(json_object_get(entry, "rank")) == (json_int_t)self->rank ? &self->own : &self->earlier;
    const char *cells, *selection, *groups, *file;
    json_int_t rows;

    if (json_unpack(entry, "{s:I, s:o, s:s, s:s, s:s, s:s}", "rows", &rows, "sites", &sites, "cells_digest", &cells,
                    "selection_digest", &selection, "groups_digest", &groups, "file_hash", &file) == 0) {
        const int is_neighbour = h != &self->own && json_equal(sites, self->sites);

        h->started = (p2pi_run_facts){ .rows = is_neighbour ? 0 : (size_t)rows, .sites = json_array_size(sites) };
        snprintf(h->started.cells, sizeof h->started.cells, "%s", cells);
        snprintf(h->started.selection, sizeof h->started.selection, "%s", selection);
        snprintf(h->started.groups, sizeof h->started.groups, "%s", groups);
        if (groups[0] == '\0')
            memcpy(h->started.groups, h->last.groups, sizeof h->started.groups);
        snprintf(h->started.file, sizeof h->started.file, "%s", file);
    } else if (json_is_true(json_object_get(entry, "from_rows")))
        h->last = h->started;
    json_decref(entry);
}

p2p_status
p2pi_site_record_last_run(const char *path, const p2p_swarm *swarm, size_t rank, p2pi_run_facts *out)
{
    record_reading r = { .rank = rank };
    struct stat kind;
    char *line = NULL;
    size_t cap = 0;
    FILE *file;
    int error;

    *out = r.own.last;
    if (stat(path, &kind) == 0 ? !S_ISREG(kind.st_mode) : errno == ENOENT)
        return P2P_OK;
    if ((file = fopen(path, "re")) == NULL)
        return p2p_fail(P2P_EIO, "record %s: %s", path, strerror(errno));
    r.sites = sites_of(swarm);
    while (getline(&line, &cap, file) > 0)
        read_line(&r, line);
    error = feof(file) ? 0 : errno;
    *out = r.own.last.rows > 0 ? r.own.last : r.earlier.last;
    json_decref(r.sites);
    free(line);
    fclose(file);
    return error == 0 ? P2P_OK : p2p_fail(P2P_EIO, "record %s: %s", path, strerror(error));
}

/* ---- the start */

typedef struct {
    char s[32];
} time_text;

static time_text
format_time(time_t when)
{
    time_text text = { "" };
    struct tm utc;

    if (gmtime_r(&when, &utc) != NULL)
        strftime(text.s, sizeof text.s, "%Y-%m-%dT%H:%M:%SZ", &utc);
    return text;
}

/* The line of an earlier run may lack its end. */
static void
begin_line(FILE *file)
{
    if (fseek(file, -1, SEEK_END) == 0 && fgetc(file) != '\n' && fseek(file, 0, SEEK_END) == 0)
        fputc('\n', file);
    fseek(file, 0, SEEK_END);
}

static int
write_start(FILE *file, const p2p_swarm *swarm, size_t rank, const p2pi_run_facts *facts, const char *disclosure)
{
    json_t *start =
        json_pack("{s:s, s:s, s:I, s:b, s:o, s:I, s:s, s:s, s:s, s:s, s:o, s:o}", "time", format_time(time(NULL)).s,
                  "event", "start", "rank", (json_int_t)rank, "masked", p2p_swarm_unmasked(swarm) == NULL, "data",
                  json_text(p2p_swarm_get(swarm, "data")), "rows", (json_int_t)facts->rows, "cells_digest",
                  facts->cells, "selection_digest", facts->selection, "groups_digest", facts->groups, "file_hash",
                  facts->file, "sites", sites_of(swarm), "disclosure", json_text(disclosure));
    char *line = json_dumps(start, JSON_COMPACT);
    int written;

    begin_line(file);
    written = line != NULL && p2pi_file_put(fileno(file), line, strlen(line)) && p2pi_file_put(fileno(file), "\n", 1);
    free(line);
    json_decref(start);
    return written;
}

p2p_status
p2pi_site_record_open(p2pi_site_record **out, const char *path, const p2p_swarm *swarm, size_t rank,
                      const p2pi_run_facts *facts, const char *disclosure)
{
    const size_t nodes = p2p_swarm_size(swarm), size = sizeof **out + (nodes + 1) * sizeof *(*out)->of;
    p2pi_site_record *self = *out = calloc(1, size);
    p2p_status st;

    if (self == NULL)
        return p2pi_fail_memory("record", size);
    self->nodes = nodes;
    self->rank = rank;
    if ((self->file = fopen(path, "a+e")) != NULL && write_start(self->file, swarm, rank, facts, disclosure))
        return P2P_OK;
    st = p2p_fail(P2P_EIO, "record %s cannot be written: %s", path, strerror(errno));
    p2pi_site_record_close(out);
    return st;
}

/* ---- messages */

static p2pi_kind
kind_of(const uint8_t *message, size_t len)
{
    p2pi_header header;

    return !p2pi_header_is_short(message, len) && p2pi_header_read(&header, message, len) == P2P_OK ? header.kind
                                                                                                    : P2PI_DATA;
}

/* Returns 0 for the messages of a node that refuses its table, or only waits for the other sites. */
static int
may_depend_on_rows(p2pi_kind kind)
{
    return kind != P2PI_HELLO && kind != P2PI_WELCOME && kind != P2PI_REFUSE && kind != P2PI_BYE &&
           kind != P2PI_HEARTBEAT && kind != P2PI_HEALTH && kind != P2PI_WITHDRAWAL;
}

/* rest: the last members of the object. Returns 0 after an error. */
static int
write_line(const p2pi_site_record *self, const char *event, size_t receiver, p2pi_kind kind, const char *rest)
{
    char line[512], to[32] = "null";

    if (receiver < self->nodes)
        snprintf(to, sizeof to, "%zu", receiver);
    snprintf(line, sizeof line, "{\"time\":\"%s\",\"rank\":%zu,\"event\":\"%s\",\"to\":%s,\"message\":\"%s\",%s}\n",
             format_time(time(NULL)).s, self->rank, event, to, p2pi_kind_name(kind), rest);
    return p2pi_file_put(fileno(self->file), line, strlen(line));
}

static message_tally *
tally_of(p2pi_site_record *self, size_t receiver, p2pi_kind kind)
{
    return &self->of[receiver < self->nodes ? receiver : self->nodes][kind];
}

int
p2pi_site_record_announce(p2pi_site_record *self, size_t receiver, const uint8_t *message, size_t len)
{
    p2pi_kind kind;
    message_tally *t;

    if (self == NULL || (t = tally_of(self, receiver, kind = kind_of(message, len)))->is_announced)
        return 1;
    t->is_announced = write_line(self, "first", receiver, kind,
                                 may_depend_on_rows(kind) ? "\"from_rows\":true" : "\"from_rows\":false");
    return t->is_announced || kind == P2PI_BYE || kind == P2PI_WITHDRAWAL;
}

void
p2pi_site_record_count(p2pi_site_record *self, size_t receiver, const uint8_t *message, size_t len, size_t sent)
{
    message_tally *t;

    if (self == NULL)
        return;
    t = tally_of(self, receiver, kind_of(message, len));
    t->last = time(NULL);
    if (t->count++ == 0)
        t->first = t->last;
    t->bytes += sent;
}

void
p2pi_site_record_sum_up(p2pi_site_record *self)
{
    if (self == NULL || self->file == NULL)
        return;
    for (size_t receiver = 0; receiver <= self->nodes; receiver++)
        for (p2pi_kind kind = P2PI_HELLO; kind < P2PI_KIND_END; kind++) {
            message_tally *t = &self->of[receiver][kind];
            char rest[200];

            if (t->count == 0)
                continue;
            snprintf(rest, sizeof rest, "\"count\":%llu,\"bytes\":%llu,\"first\":\"%s\",\"last\":\"%s\"",
                     (unsigned long long)t->count, (unsigned long long)t->bytes, format_time(t->first).s,
                     format_time(t->last).s);
            write_line(self, "total", receiver, kind, rest);
            t->count = t->bytes = 0;
        }
}

void
p2pi_site_record_close(p2pi_site_record **self)
{
    if (*self == NULL)
        return;
    p2pi_site_record_sum_up(*self);
    if ((*self)->file != NULL)
        fclose((*self)->file);
    free(*self);
    *self = NULL;
}
