/*
 * Serialises a guest list for the journal. Sizes are in bytes:
 *
 *     number of tickets (4), and for each: secret (16)  rank (4)  fate (1)  expiry as a calendar time (8)
 *     for each guest's place: 1 + the index of the ticket used, or 0 (4)
 *         if a ticket was used: approved (1)  length (4)  peer record
 */
#include "core/base/cursor.h"
#include "start/meeting/guest_list.h"

#include <stdlib.h>

enum { TICKET_BYTES = P2PI_SECRET_BYTES + 13, PLACE_BYTES = 9 + P2PI_PEER_RECORD_TEXT };

uint8_t *
p2pi_guest_list_encode(const p2pi_guest_list *self, size_t *len)
{
    const size_t cap = 4 + self->issued * TICKET_BYTES + self->nodes * PLACE_BYTES;
    uint8_t *bytes = malloc(cap);
    p2pi_writer w;

    if (bytes == NULL)
        return NULL;
    w = p2pi_writer_of(bytes, cap);
    p2pi_write_uint(&w, self->issued, 4);
    for (const p2pi_issued_ticket *ticket = self->tickets; ticket < self->tickets + self->issued; ticket++) {
        p2pi_write_bytes(&w, ticket->secret, sizeof ticket->secret);
        p2pi_write_uint(&w, ticket->rank, 4);
        p2pi_write_uint(&w, ticket->fate, 1);
        p2pi_write_double(&w, ticket->calendar_expiry);
    }
    for (size_t rank = 1; rank < self->nodes; rank++) {
        const p2pi_place *place = &self->places[rank];
        char record[P2PI_PEER_RECORD_TEXT];

        p2pi_write_uint(&w, place->used != NULL ? 1 + (size_t)(place->used - self->tickets) : 0, 4);
        if (place->used == NULL)
            continue;
        p2pi_peer_record_format(&self->records[rank], record);
        p2pi_write_uint(&w, (uint64_t)place->is_approved, 1);
        p2pi_write_uint(&w, strlen(record), 4);
        p2pi_write_bytes(&w, record, strlen(record));
    }
    *len = (size_t)(w.at - bytes);
    return bytes;
}

/* `epoch` is the calendar time at which p2pi_clock was 0. A ticket whose fate is P2PI_ADMITTED is still open. */
static bool
read_ticket(p2pi_guest_list *self, p2pi_reader *r, double epoch)
{
    p2pi_issued_ticket *ticket = &self->tickets[self->issued++];
    const uint8_t *secret = p2pi_read_bytes(r, sizeof ticket->secret);
    const uint64_t rank = p2pi_read_uint(r, 4), fate = p2pi_read_uint(r, 1);

    ticket->calendar_expiry = p2pi_read_double(r);
    ticket->expiry = ticket->calendar_expiry - epoch;
    if (r->failed || rank == 0 || rank >= self->nodes || fate >= P2PI_REFUSALS)
        return false;
    memcpy(ticket->secret, secret, sizeof ticket->secret);
    ticket->rank = (size_t)rank;
    if ((ticket->fate = (p2pi_admission)fate) == P2PI_ADMITTED)
        self->places[rank].open = ticket;
    return true;
}

static bool
read_place(p2pi_guest_list *self, p2pi_reader *r, size_t rank, double now)
{
    p2pi_place *place = &self->places[rank];
    const uint64_t used = p2pi_read_uint(r, 4);
    const uint8_t *record;
    size_t len;

    if (used == 0 || used > self->issued)
        return used == 0;
    place->used = &self->tickets[used - 1];
    memcpy(place->knock.secret, place->used->secret, sizeof place->knock.secret);
    place->serial = ++self->arrivals;
    place->heard = now;
    place->is_approved = p2pi_read_uint(r, 1) != 0;
    len = (size_t)p2pi_read_uint(r, 4);
    record = p2pi_read_bytes(r, len);
    return record != NULL && p2pi_peer_record_parse(&self->records[rank], (const char *)record, len) == P2P_OK;
}

bool
p2pi_guest_list_decode(p2pi_guest_list *self, const uint8_t *bytes, size_t len, double epoch, double now)
{
    p2pi_reader r = p2pi_reader_of(bytes, len);
    const uint64_t issued = p2pi_read_uint(&r, 4);
    bool is_valid = issued <= p2pi_guest_list_capacity(self);

    while (is_valid && self->issued < issued)
        is_valid = read_ticket(self, &r, epoch);
    for (size_t rank = 1; is_valid && rank < self->nodes; rank++)
        is_valid = read_place(self, &r, rank, now);
    return is_valid && !r.failed;
}
