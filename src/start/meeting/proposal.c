/*
 * A proposal lists the members and settings of a swarm, which the application at each site must approve.
 * See proposal.h.
 */
#include "start/meeting/proposal.h"

#include "core/base/fail.h"
#include "core/base/text.h"
#include "core/swarm/seats.h"
#include "start/meeting/meeting_log.h"
#include "start/meeting/meeting_message.h"
#include "start/meeting/offer.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { SEPARATOR = '\f', SEAT_MARK = '\v', TICK = 50 /* milliseconds */ };

/* ---- the text */

char *
p2pi_proposal_format(const char *settings, const p2p_peer *records, size_t nodes)
{
    char *lines = p2pi_peer_records_format(records, records != NULL ? nodes : 0);
    const size_t size = lines != NULL ? strlen(lines) + strlen(settings) + 2 : 0;
    char *text = lines != NULL ? malloc(size) : NULL;

    if (text != NULL)
        snprintf(text, size, "%s%c%s", lines, SEPARATOR, settings);
    free(lines);
    return text;
}

/*
 * Format a proposal for a running swarm: the founders, a line with the seat and columns, the signed peer records and
 * the settings. The caller frees it.
 */
char *
p2pi_proposal_format_late(const char *settings, const p2p_swarm *swarm, size_t seat, uint32_t columns)
{
    char *records = p2pi_seats_text(swarm);
    const size_t size =
        records != NULL ? swarm->count * P2PI_PEER_RECORD_TEXT + strlen(records) + strlen(settings) + 48 : 0;
    char *text = records != NULL ? calloc(size, 1) : NULL;

    for (size_t rank = 0; text != NULL && rank < swarm->count; rank++) {
        char line[P2PI_PEER_RECORD_TEXT];
        p2p_peer founder;

        p2pi_swarm_founder(swarm, rank, &founder);
        p2pi_peer_record_format(&founder, line);
        p2pi_text_append(text, size, "%s\n", line);
    }
    if (text != NULL)
        p2pi_text_append(text, size, "%c%zu %lu\n%s%c%s", SEAT_MARK, seat, (unsigned long)columns, records, SEPARATOR,
                         settings);
    free(records);
    return text;
}

/* Returns the end of the founders' peer records. */
static const char *
end_of_founders(const char *text)
{
    return text + strcspn(text, (const char[]){ SEAT_MARK, SEPARATOR, '\0' });
}

static p2p_status
take_signed_peer_records(const p2pi_meeting_proposal *self, p2p_swarm **swarm)
{
    const char *mark = end_of_founders(self->text), *records = mark + strcspn(mark, "\n\f");
    const p2p_status st = p2pi_seats_take(*swarm, (p2pi_span){ records, strcspn(records, "\f") });

    if (st != P2P_OK)
        p2p_swarm_destroy(swarm);
    return st;
}

static p2p_status
open_swarm(const p2pi_meeting_proposal *self, p2p_swarm **out)
{
    const char *separator = strchr(self->text, SEPARATOR);
    p2p_peer *records = calloc(self->nodes + 1, sizeof *records);
    p2p_status st;

    if (records == NULL)
        return p2pi_fail_memory("meeting", self->nodes * sizeof *records);
    st = p2pi_peer_records_parse(records, self->nodes,
                                 (p2pi_span){ self->text, (size_t)(end_of_founders(self->text) - self->text) });
    if (st)
        p2pi_fail_context(st, "the members from the inviter");
    else
        st = p2pi_offer_open(out, separator + 1, self->data, records, self->nodes);
    free(records);
    if (st != P2P_OK || !self->is_late)
        return st;
    return take_signed_peer_records(self, out);
}

/*
 * Compare the digests of the column names, where 0 means unknown. The running swarm would detect a mismatch too, but
 * only after the guest had taken a seat.
 */
static p2p_status
check_columns(const p2pi_meeting_proposal *self, unsigned long of_inviter)
{
    const uint32_t own = of_inviter != 0 ? p2pi_offer_columns(self->preview) : 0;

    if (own == 0 || own == of_inviter)
        return P2P_OK;
    return p2p_fail(P2P_EINVAL,
                    "the columns of %s differ from those of the inviter's data set: expected the same names",
                    self->data);
}

/*
 * Adopt an untrusted proposal. Earlier approval lapses if the settings, the rank or the number of nodes have changed.
 * A late proposal, for a running swarm, itself determines the last two.
 */
p2p_status
p2pi_proposal_take(p2pi_meeting_proposal *self, const char *text, size_t rank, size_t nodes)
{
    const char *separator = strchr(text, SEPARATOR), *mark = end_of_founders(text);
    unsigned long columns = 0;
    char *copy;

    self->was_asked = false;
    if (separator == NULL)
        return p2p_fail(P2P_EPROTO, "the inviter's proposal has no settings");
    self->is_late = *mark == SEAT_MARK;
    if (self->is_late) {
        char *end;

        rank = strtoul(mark + 1, &end, 10);
        columns = *end == ' ' ? strtoul(end, NULL, 10) : 0;
        nodes = 0;
        for (const char *at = text; at < mark; at++)
            nodes += *at == '\n';
    }
    if (self->text == NULL || strcmp(strchr(self->text, SEPARATOR), separator) != 0 || rank != self->rank ||
        nodes != self->nodes) {
        if (self->text != NULL && rank > 0)
            p2pi_meeting_log(self->meeting, P2P_LOG_NOTICE, "the inviter has changed the settings");
        self->has_agreed = false;
        self->confirmed[0] = '\0';
        p2p_swarm_destroy(&self->preview);
        P2P_TRY(p2pi_offer_open(&self->preview, separator + 1, self->data, NULL, nodes));
        P2P_TRY(check_columns(self, columns));
    }
    if (self->is_late && (nodes == 0 || self->preview == NULL || rank >= (size_t)self->preview->values.seats))
        return p2p_fail(P2P_EPROTO, "the inviter offers seat %zu: expected a seat of its swarm", rank);
    if ((copy = strdup(text)) == NULL)
        return p2pi_fail_memory("meeting", strlen(text));
    free(self->text);
    self->text = copy;
    self->rank = rank;
    self->nodes = nodes;
    p2p_swarm_destroy(&self->swarm);
    return copy[0] != SEPARATOR ? open_swarm(self, &self->swarm) : P2P_OK;
}

/* Restore a proposal from the journal. This site's rank is the number of the line that starts with its public key. */
p2p_status
p2pi_proposal_recall(p2pi_meeting_proposal *self, const char *text)
{
    const char *key = self->meeting->identity->public_key;
    size_t nodes = 0, rank = SIZE_MAX;

    for (const char *at = text, *end; *at != SEPARATOR && (end = strchr(at, '\n')) != NULL; at = end + 1, nodes++)
        if (strncmp(at, key, strlen(key)) == 0)
            rank = nodes;
    if (rank == SIZE_MAX)
        return p2p_fail(P2P_EINVAL, "%s belongs to another key: delete the file to start over",
                        self->meeting->journal);
    return p2pi_proposal_take(self, text, rank, nodes);
}

void
p2pi_proposal_clear(p2pi_meeting_proposal *self)
{
    free(self->text);
    p2p_swarm_destroy(&self->preview);
    p2p_swarm_destroy(&self->swarm);
}

/* ---- the questions */

/* Ask the application for approval. P2P_EAGAIN means no answer yet, so the next call is marked as a repetition. */
static p2p_status
ask(p2pi_meeting_proposal *self, p2p_status (*question)(void *, p2p_swarm *, size_t, int), p2p_swarm *swarm)
{
    const p2p_status st =
        question != NULL ? P2PI_CALLBACK(question(self->meeting->user, swarm, self->rank, self->was_asked)) : P2P_OK;

    self->was_asked = st == P2P_EAGAIN;
    return st;
}

p2p_status
p2pi_proposal_agree(p2pi_meeting_proposal *self)
{
    if (!self->has_agreed)
        P2P_TRY(ask(self, self->meeting->agree, self->preview));
    self->has_agreed = true;
    return P2P_OK;
}

p2p_status
p2pi_proposal_confirm(p2pi_meeting_proposal *self)
{
    const p2p_code code = p2p_swarm_code(self->swarm);

    P2P_TRY(p2pi_proposal_agree(self));
    if (strcmp(self->confirmed, code.s) == 0)
        return P2P_OK;
    if (!self->was_asked)
        p2pi_meeting_log_swarm(self->meeting, self->swarm);
    P2P_TRY(ask(self, self->meeting->confirm, self->swarm));
    strcpy(self->confirmed, code.s);
    return P2P_OK;
}

/* The application may have put self->swarm in use, which makes it read-only, so the caller receives a fresh copy. */
p2p_status
p2pi_proposal_conclude(p2pi_meeting_proposal *self, p2p_swarm **out)
{
    p2p_status st = p2pi_proposal_confirm(self);

    while (st == P2P_EAGAIN) {
        P2P_TRY(p2pi_meeting_wait(self->meeting));
        poll(NULL, 0, TICK);
        st = p2pi_proposal_confirm(self);
    }
    P2P_TRY(st);
    return open_swarm(self, out);
}
