/*
 * On-disk format of a disclosure record. The directory contains one DIGEST.yaml per study, whose first line is a
 * comment with the data options, and an append-only log named `record`, which nodes write under a lock:
 *
 *     secret HEX    the seed of the noise
 *     marks HEX     the data set's digests, once for each path and row order
 *     study DIGEST
 *     sum DIGEST    identifies the query that the sum answers
 *
 * Each line reaches the disk before its study or sum leaves the site, so a crash can only truncate a line for
 * something that was never released.
 */
#include "tables/disclosure/table_record.h"

#include "core/base/file.h"
#include "core/base/text.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { LINE_BYTES = 2 * sizeof(p2pi_table_digests) + 16, STUDY_FILE_BYTES = 1 << 20 };

typedef struct {
    char s[2 * P2PI_PATH_MAX];
} record_path;

/* The file `record` of a folder. */
typedef struct {
    record_path path;
    FILE *stream; /* it holds the lock */
    char *text;   /* NULL: the file is empty, or does not exist */
} record_file;

static record_path
path_in(const char *folder, const char *name)
{
    record_path path = { "" };

    p2pi_text_append(path.s, sizeof path.s, "%s/%s", folder, name);
    return path;
}

static record_path
path_of_digest(const char *folder, const void *digest, const char *suffix)
{
    char name[2 * P2PI_RECORD_DIGEST + 1];
    record_path path = path_in(folder, sodium_bin2hex(name, sizeof name, digest, P2PI_RECORD_DIGEST));

    p2pi_text_append(path.s, sizeof path.s, "%s", suffix);
    return path;
}

static p2p_status
fail_at(const char *path)
{
    return p2p_fail(P2P_EIO, "the record of the data set, %s: %s", path, strerror(errno));
}

/* ---- the file */

static p2p_status
open_file(record_file *out, const char *folder, bool writes)
{
    struct flock lock = { .l_type = writes ? F_WRLCK : F_RDLCK };
    size_t cap = 0;

    *out = (record_file){ .path = path_in(folder, "record") };
    out->stream = fopen(out->path.s, writes ? "a+e" : "re");
    if (out->stream == NULL)
        return !writes && (errno == ENOENT || errno == ENOTDIR) ? P2P_OK : fail_at(out->path.s);
    while (fcntl(fileno(out->stream), F_SETLKW, &lock) != 0)
        if (errno != EINTR)
            return fail_at(out->path.s);
    if (fseek(out->stream, 0, SEEK_SET) == 0 && getdelim(&out->text, &cap, '\0', out->stream) > 0)
        return P2P_OK;
    free(out->text);
    out->text = NULL;
    return feof(out->stream) ? P2P_OK : fail_at(out->path.s);
}

static void
close_file(record_file *self)
{
    if (self->stream != NULL)
        fclose(self->stream);
    free(self->text);
}

/* Read the next line with this key, and return the text after it, or NULL. Each line begins with its newline. */
static const char *
next_line(const char *text, const char *key, void *value, size_t bytes)
{
    size_t len;

    while (text != NULL && (text = strstr(text, key)) != NULL) {
        text += strlen(key);
        if (sodium_hex2bin(value, bytes, text, strcspn(text, "\n"), NULL, &len, NULL) == 0 && len == bytes)
            return text;
    }
    return NULL;
}

static void
format_line(char *line, const char *key, const void *value, size_t bytes)
{
    const size_t len = (size_t)snprintf(line, LINE_BYTES, "%s", key);

    sodium_bin2hex(line + len, LINE_BYTES - len, value, bytes);
}

static bool
has_line(const record_file *self, const char *key, const void *value, size_t bytes)
{
    char line[LINE_BYTES];

    format_line(line, key, value, bytes);
    return self->text != NULL && strstr(self->text, line) != NULL;
}

static size_t
count_lines(const record_file *self, const char *key)
{
    uint8_t digest[P2PI_RECORD_DIGEST];
    size_t count = 0;

    for (const char *at = self->text; (at = next_line(at, key, digest, sizeof digest)) != NULL;)
        count++;
    return count;
}

static p2p_status
add_line(const record_file *self, const char *key, const void *value, size_t bytes)
{
    const int fd = fileno(self->stream);
    char line[LINE_BYTES];

    format_line(line, key, value, bytes);
    if (has_line(self, key, value, bytes) || (p2pi_file_put(fd, line, strlen(line)) && fsync(fd) == 0))
        return P2P_OK;
    return fail_at(self->path.s);
}

/* ---- reading */

static p2p_status
read_study(p2pi_table_record *self, const char *path, const char *table)
{
    p2pi_earlier_study *study = p2pi_arena_take(self->arena, sizeof *study);
    record_path data = { "" };
    uint8_t *bytes;
    const char *text;
    size_t len;

    if (study == NULL)
        return P2P_ENOMEM;
    P2P_TRY(p2pi_file_read(path, STUDY_FILE_BYTES, &bytes, &len));
    text = (const char *)bytes + strspn((const char *)bytes, "# ");
    len = strcspn(text, "\n");
    p2pi_text_append(data.s, sizeof data.s, "%.*s%s", (int)len, text, table);
    *study = (p2pi_earlier_study){ .path = p2pi_arena_text(self->arena, path),
                                   .text = p2pi_arena_text(self->arena, text + len),
                                   .data = p2pi_arena_text(self->arena, data.s),
                                   .next = self->studies };
    self->studies = study;
    self->study_count++;
    free(bytes);
    return p2pi_arena_status(self->arena);
}

static p2p_status
read_studies(p2pi_table_record *self, const char *table)
{
    uint8_t digest[P2PI_RECORD_DIGEST];
    record_file file;
    p2p_status st = open_file(&file, self->folder, false);

    self->sums = count_lines(&file, "\nsum ");
    for (const char *at = file.text; st == P2P_OK && (at = next_line(at, "\nstudy ", digest, sizeof digest)) != NULL;)
        st = read_study(self, path_of_digest(self->folder, digest, ".yaml").s, table);
    close_file(&file);
    return st;
}

static p2p_status
compare_with(p2pi_table_record *self, const char *folder)
{
    p2pi_table_digests marks;
    record_file file;
    const p2p_status st = open_file(&file, folder, false);

    for (const char *at = file.text; (at = next_line(at, "\nmarks ", &marks, sizeof marks)) != NULL;)
        if (p2pi_table_digests_resemble(&self->marks, &marks) && strcmp(folder, self->folder) != 0)
            self->predecessor = p2pi_arena_text(self->arena, folder);
    close_file(&file);
    return st;
}

static p2p_status
find_predecessor(p2pi_table_record *self, const char *records)
{
    struct dirent **entries;
    const int count = scandir(records, &entries, NULL, alphasort);
    p2p_status st = P2P_OK;

    if (count < 0)
        return errno == ENOENT ? P2P_OK : fail_at(records);
    for (int i = 0; i < count; i++) {
        if (st == P2P_OK && entries[i]->d_name[0] != '.')
            st = compare_with(self, path_in(records, entries[i]->d_name).s);
        free(entries[i]);
    }
    free(entries);
    P2P_TRY(st);
    return p2pi_arena_status(self->arena);
}

/* A relative path would depend on the folder of the run, so the XDG Base Directory Specification ignores it. */
static p2p_status
find_state_folder(record_path *out, const char *name)
{
    const char *state = getenv("XDG_STATE_HOME"), *home = getenv("HOME");

    if (state != NULL && state[0] == '/')
        *out = path_in(path_in(state, "p2popt").s, name);
    else if (home != NULL && home[0] == '/')
        *out = path_in(path_in(home, ".local/state/p2popt").s, name);
    else
        return p2p_fail(P2P_EIO, "a study needs a folder for the record of its data set: expected HOME to be set");
    return P2P_OK;
}

static p2p_status
read_record(p2pi_table_record *self, const char *data)
{
    record_path records = { "" }, prefix = { "" };
    p2pi_origin origin;

    if (sodium_init() < 0)
        return p2p_fail(P2P_EIO, "libsodium cannot be initialised");
    P2P_TRY(find_state_folder(&records, "records"));
    P2P_TRY(p2pi_origin_find(&origin, data));
    P2P_TRY(p2pi_table_digests_read(&self->marks, &origin));
    p2pi_text_append(prefix.s, sizeof prefix.s, "%s:%.*s%s", origin.format->entry.name, (int)origin.options.len,
                     origin.options.at, origin.options.len > 0 ? ":" : "");
    self->prefix = p2pi_arena_text(self->arena, prefix.s);
    self->folder = p2pi_arena_text(self->arena, path_of_digest(records.s, self->marks.digest, "").s);
    P2P_TRY(p2pi_arena_status(self->arena));
    P2P_TRY(read_studies(self, origin.input.path));
    return self->study_count == 0 ? find_predecessor(self, records.s) : P2P_OK;
}

p2p_status
p2pi_table_record_open(p2pi_table_record **out, const char *data, size_t limit)
{
    p2pi_arena *arena;
    p2p_status st;

    *out = NULL;
    if (p2pi_arena_new(&arena) != P2P_OK || (*out = p2pi_arena_take(arena, sizeof **out)) == NULL) {
        p2pi_arena_destroy(&arena);
        return P2P_ENOMEM;
    }
    **out = (p2pi_table_record){ .arena = arena, .limit = limit };
    st = read_record(*out, data);
    if (st != P2P_OK)
        p2pi_table_record_destroy(out);
    return st;
}

void
p2pi_table_record_destroy(p2pi_table_record **self)
{
    p2pi_arena *arena = *self != NULL ? (*self)->arena : NULL;

    p2pi_arena_destroy(&arena);
    *self = NULL;
}

/* ---- writing */

static p2p_status
make_folder(record_path path)
{
    for (char *end = strchr(path.s + 1, '/'); end != NULL; end = strchr(end + 1, '/')) {
        *end = '\0';
        if (mkdir(path.s, 0700) != 0 && access(path.s, F_OK) != 0)
            return fail_at(path.s);
        *end = '/';
    }
    return P2P_OK;
}

static p2p_status
add_study(p2pi_table_record *self, const record_file *file, const char *text)
{
    uint8_t digest[P2PI_RECORD_DIGEST];
    crypto_generichash_state hash;
    p2pi_new_file copy;

    crypto_generichash_init(&hash, NULL, 0, sizeof digest);
    crypto_generichash_update(&hash, (const uint8_t *)self->prefix, strlen(self->prefix) + 1);
    crypto_generichash_update(&hash, (const uint8_t *)text, strlen(text));
    crypto_generichash_final(&hash, digest, sizeof digest);
    if (!has_line(file, "\nstudy ", digest, sizeof digest) && count_lines(file, "\nstudy ") != self->study_count)
        return p2p_fail(
            P2P_EREFUSED,
            "another study of the data set has just begun: start again, so that both are checked together");
    if (next_line(file->text, "\nsecret ", self->secret, sizeof self->secret) == NULL)
        randombytes_buf(self->secret, sizeof self->secret);
    P2P_TRY(p2pi_file_begin(&copy, path_of_digest(self->folder, digest, ".yaml").s, 0600));
    fprintf(copy.stream, "# %s\n%s", self->prefix, text);
    P2P_TRY(p2pi_file_commit(&copy));
    P2P_TRY(add_line(file, "\nsecret ", self->secret, sizeof self->secret));
    P2P_TRY(add_line(file, "\nmarks ", &self->marks, sizeof self->marks));
    return add_line(file, "\nstudy ", digest, sizeof digest);
}

p2p_status
p2pi_table_record_add(p2pi_table_record *self, const char *text)
{
    record_file file;
    p2p_status st;

    P2P_TRY(make_folder(path_in(self->folder, "")));
    st = open_file(&file, self->folder, true);
    if (st == P2P_OK)
        st = add_study(self, &file, text);
    close_file(&file);
    return st;
}

p2p_status
p2pi_table_record_count(p2pi_table_record *self, const p2pi_question *question)
{
    record_file file;
    p2p_status st = open_file(&file, self->folder, true);
    const size_t given = count_lines(&file, "\nsum ");

    if (st == P2P_OK && given >= self->limit && !has_line(&file, "\nsum ", question, sizeof *question))
        st = p2p_fail(P2P_ENOSPC,
                      "the data set has contributed to %zu sums, and its limit is %zu: each further sum reveals more "
                      "about its rows; `limits` sums=%zu grants 100 more, and the earlier sums do not count again",
                      given, self->limit, given + 100);
    if (st == P2P_OK)
        st = add_line(&file, "\nsum ", question, sizeof *question);
    close_file(&file);
    return st;
}

/* A seed of p2popt/random.h would be short enough to be guessed. */
void
p2pi_table_record_draw(const p2pi_table_record *self, const p2pi_question *question, uint64_t index,
                       uint64_t words[2])
{
    uint8_t input[sizeof *question + sizeof index];

    memcpy(input, question, sizeof *question);
    memcpy(input + sizeof *question, &index, sizeof index);
    crypto_generichash((uint8_t *)words, 2 * sizeof *words, input, sizeof input, self->secret, sizeof self->secret);
}

/* ---- pins */

static p2p_status
find_pin(record_path *out, const p2pi_table_pin *pin)
{
    record_path folder = { "" };
    const p2p_status st = find_state_folder(&folder, "pins");

    *out = path_of_digest(folder.s, pin->name, "");
    return st;
}

p2p_status
p2pi_table_pin_check(const p2pi_table_pin *self)
{
    record_path path;
    uint8_t *digest;
    size_t len;
    p2p_status st = P2P_OK;

    P2P_TRY(find_pin(&path, self));
    if (access(path.s, F_OK) != 0 && errno == ENOENT)
        return P2P_OK;
    P2P_TRY(p2pi_file_read(path.s, LINE_BYTES, &digest, &len));
    if (len != sizeof self->digest || memcmp(digest, self->digest, len) != 0)
        st = p2p_fail(P2P_EREFUSED,
                      "the data set has changed since this study began, and further sums would reveal the "
                      "difference: restore it, or delete %.300s to begin with the new one",
                      path.s);
    free(digest);
    return st;
}

p2p_status
p2pi_table_pin_set(const p2pi_table_pin *self)
{
    record_path path;
    p2pi_new_file file;

    P2P_TRY(p2pi_table_pin_check(self));
    P2P_TRY(find_pin(&path, self));
    if (access(path.s, F_OK) == 0)
        return P2P_OK;
    P2P_TRY(make_folder(path));
    P2P_TRY(p2pi_file_begin(&file, path.s, 0600));
    fwrite(self->digest, 1, sizeof self->digest, file.stream);
    return p2pi_file_commit(&file);
}

void
p2pi_table_pin_remove(const p2pi_table_pin *self)
{
    record_path path;

    if (find_pin(&path, self) == P2P_OK)
        unlink(path.s);
}
