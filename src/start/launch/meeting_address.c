/* Exchanges peer records at the rendezvous address given by P2POPT_MEET. */
#include "start/launch/meeting_address.h"

#include "core/base/clock.h"
#include "start/launch/launcher.h"
#include "start/meeting/secret_meeting.h"
#include "start/meeting/ticket.h"

#include <p2popt/internal/units.h>

#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { PAUSE = 500 /* milliseconds between two lookups */, NOTICE_AFTER = 4 /* lookups */ };

/* Returns 0, or an error of getaddrinfo. */
static int
look_up(const char *host)
{
    struct addrinfo *found;
    const int error = getaddrinfo(host, NULL, NULL, &found);

    if (error == 0)
        freeaddrinfo(found);
    return error;
}

static p2p_status
await_host(const p2pi_meeting_address *self)
{
    const p2p_quantity_text limit = p2p_quantity_format(P2P_TIME, self->seconds);
    const double deadline = p2pi_clock() + self->seconds;
    char line[2 * P2P_TEXT_MAX];

    for (int lookups = 1, error; (error = look_up(self->host)) != 0; lookups++) {
        if (p2pi_clock() > deadline)
            return p2p_fail(P2P_ETIMEDOUT, "P2POPT_MEET: host %s has no address after %s: %s", self->host, limit.s,
                            gai_strerror(error));
        snprintf(line, sizeof line, "waiting for an address of the host %s, for up to %s", self->host, limit.s);
        if (lookups == NOTICE_AFTER && self->launch->on_log != NULL)
            self->launch->on_log(self->launch->user, P2P_LOG_WARNING, self->rank, line);
        p2pi_await(-1, PAUSE / 1000.0);
    }
    return P2P_OK;
}

/* Parse P2POPT_MEET and, except at rank 0, wait up to `seconds` for its host name to resolve. */
p2p_status
p2pi_meeting_address_find(p2pi_meeting_address *self, const p2p_launcher *launcher, const p2p_launch *launch,
                          double seconds)
{
    const char *given = p2pi_variable("P2POPT_MEET"), *port = strrchr(given, ':');
    const bool brackets = given[0] == '[';

    *self = (p2pi_meeting_address){
        .rank = launcher->rank, .nodes = launcher->nodes, .seconds = seconds, .launch = launch
    };
    if (snprintf(self->endpoint, sizeof self->endpoint, "tcp://%s", given) >= (int)sizeof self->endpoint ||
        port == NULL || strchr(given, '/') != NULL || !p2pi_ticket_is_address(self->endpoint))
        return p2p_fail(P2P_EINVAL, "P2POPT_MEET=%.80s: expected HOST:PORT of rank 0", given);
    snprintf(self->host, sizeof self->host, "%.*s", (int)(port - given) - 2 * brackets, given + brackets);
    return self->rank == 0 ? P2P_OK : await_host(self);
}

/* Forward only warnings and errors, since a meeting's notices are meant for interactive invitations. */
static void
forward_warning(void *user, p2p_log_level level, size_t rank, const char *line)
{
    const p2pi_meeting_address *self = user;

    (void)rank;
    if (level <= P2P_LOG_WARNING && self->launch->on_log != NULL)
        self->launch->on_log(self->launch->user, level, self->rank, line);
}

p2p_status
p2pi_meeting_address_peer_records(const p2pi_meeting_address *self, const p2p_peer *own, char note[P2PI_NOTE_SIZE],
                                  p2p_peer *records)
{
    char *received = NULL;
    p2pi_secret_meeting meeting = { .address = self->endpoint,
                                    .rank = self->rank,
                                    .nodes = self->nodes,
                                    .identity = &self->launch->identity,
                                    .record = own,
                                    .seconds = self->seconds,
                                    .note = note,
                                    .note_out = &received,
                                    .on_log = forward_warning,
                                    .user = (void *)self };
    p2p_status st = p2pi_launcher_secret(&meeting.secret);

    if (st == P2P_OK)
        st = p2pi_meet_with_secret(&meeting, records);
    if (st == P2P_OK && received != NULL && snprintf(note, P2PI_NOTE_SIZE, "%s", received) >= P2PI_NOTE_SIZE)
        st = p2p_fail(P2P_EPROTO, "rank 0 sent %zu bytes of settings: expected fewer", strlen(received));
    free(received);
    return st;
}
