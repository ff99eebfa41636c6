/*
 * Saves a site's state in a meeting, so that it can resume after a restart. Its *promise* is the proposal to which it
 * has committed.
 */
#include "start/meeting/journal.h"

#include "core/base/cursor.h"
#include "core/base/fail.h"
#include "core/base/file.h"

#include <p2popt/internal/save.h>

#include <sodium.h>
#include <stdlib.h>
#include <unistd.h>

#define FORMAT "p2popt meeting 1"

enum { FILE_MAX = 1 << 24 };

static const char *
read_text(p2pi_reader *r)
{
    const uint8_t *text = p2pi_read_bytes(r, strnlen((const char *)r->at, p2pi_reader_left(r)) + 1);

    return text != NULL ? (const char *)text : "";
}

/* Load a saved meeting, unless it has another subject, which only sets is_other. */
static p2p_status
parse(p2pi_journal *self, p2pi_reader r)
{
    const char *format = read_text(&r), *subject = read_text(&r), *endpoint = read_text(&r), *promise = read_text(&r);

    if (r.failed || strcmp(format, FORMAT) != 0)
        return p2p_fail(P2P_EIO, "%s: expected a saved meeting: delete the file to start over", self->path);
    if ((self->is_other = strcmp(subject, self->subject) != 0))
        return P2P_OK;
    self->is_continued = true;
    snprintf(self->endpoint, sizeof self->endpoint, "%s", endpoint);
    if (promise[0] != '\0' && (self->promise = strdup(promise)) == NULL)
        return p2pi_fail_memory("meeting", strlen(promise));
    if (p2pi_reader_left(&r) == 0)
        return P2P_OK;
    if ((self->guests = malloc(p2pi_reader_left(&r))) == NULL)
        return p2pi_fail_memory("meeting", p2pi_reader_left(&r));
    memcpy(self->guests, r.at, self->guests_len = p2pi_reader_left(&r));
    return P2P_OK;
}

p2p_status
p2pi_journal_open(p2pi_journal *self, const char *path, const char *subject)
{
    uint8_t *bytes;
    size_t len;
    p2p_status st;

    *self = (p2pi_journal){ .path = path };
    snprintf(self->subject, sizeof self->subject, "%s", subject);
    if (path == NULL || access(path, F_OK) != 0)
        return P2P_OK;
    P2P_TRY(p2pi_file_read(path, FILE_MAX, &bytes, &len));
    st = parse(self, p2pi_reader_of(bytes, len));
    sodium_memzero(bytes, len);
    free(bytes);
    return st;
}

void
p2pi_journal_close(p2pi_journal *self)
{
    if (self->guests != NULL)
        sodium_memzero(self->guests, self->guests_len);
    free(self->guests);
    free(self->promise);
}

p2p_status
p2pi_journal_save(const p2pi_journal *self)
{
    const char *const texts[] = { FORMAT, self->subject, self->endpoint, self->promise != NULL ? self->promise : "" };
    p2p_save save = { 0 };
    FILE *stream;

    if (self->path == NULL)
        return P2P_OK;
    const p2p_status st = p2p_save_open(&save, self->path, P2P_FILE_PRIVATE, &stream);

    for (size_t i = 0; st == P2P_OK && i < sizeof texts / sizeof *texts; i++)
        fwrite(texts[i], 1, strlen(texts[i]) + 1, stream);
    if (st == P2P_OK && self->guests != NULL)
        fwrite(self->guests, 1, self->guests_len, stream);
    return p2p_save_finish(&save, st);
}

/* Save a commitment to this proposal, or clear the commitment if it is NULL, unless nothing would change. */
p2p_status
p2pi_journal_promise(p2pi_journal *self, const char *proposal)
{
    if (proposal == NULL ? self->promise == NULL : self->promise != NULL && strcmp(self->promise, proposal) == 0)
        return P2P_OK;
    free(self->promise);
    self->promise = NULL;
    if (proposal != NULL && (self->promise = strdup(proposal)) == NULL)
        return p2pi_fail_memory("meeting", strlen(proposal));
    return p2pi_journal_save(self);
}

void
p2pi_journal_remove(const p2pi_journal *self)
{
    if (self->path != NULL)
        unlink(self->path);
}
