/* The endpoints, public keys and names of the current members in a configuration. */
#include "core/base/host.h"
#include "core/base/word_index.h"
#include "core/swarm/seats.h"

#include <p2popt/internal/swarm_details.h>
#include <p2popt/internal/verdict_record.h>
#include <string.h>

/* Vacant seats count as nodes. Without a list of nodes, the size is that of the topology once it has been built. */
size_t
p2p_swarm_size(const p2p_swarm *self)
{
    if (self == NULL)
        return 0;
    if (self->count > 0 && (size_t)self->values.seats > self->count)
        return (size_t)self->values.seats;
    return self->count == 0 && self->layout != NULL ? p2p_topology_size(self->layout->topology) : self->count;
}

uint32_t
p2pi_seats_serial(const p2p_swarm *swarm, size_t seat)
{
    return swarm->records != NULL && seat < P2P_SEATS_MAX ? swarm->records[seat].serial : 0;
}

bool
p2pi_seats_is_empty(const p2p_swarm *swarm, size_t seat)
{
    if (p2pi_seats_serial(swarm, seat) > 0)
        return swarm->records[seat].record.public_key[0] == '\0';
    return swarm->values.seats > 0 && seat >= swarm->count;
}

size_t
p2pi_seats_members(const p2p_swarm *swarm)
{
    size_t members = p2p_swarm_size(swarm);

    for (size_t seat = 0; seat < (size_t)swarm->values.seats; seat++)
        members -= p2pi_seats_is_empty(swarm, seat);
    return members;
}

typedef struct {
    const char *name, *endpoint, *public_key, *signing_key;
} member_texts;

/*
 * Returns the current occupant of a rank: that of its signed peer record if there is one, and otherwise the founder.
 */
static member_texts
member_at(const p2p_swarm *self, size_t rank)
{
    const p2pi_member *founder;

    if (self != NULL && p2pi_seats_serial(self, rank) > 0) {
        const p2p_peer *record = &self->records[rank].record;

        return (member_texts){ .name = record->name,
                               .endpoint = record->endpoint,
                               .public_key = record->public_key,
                               .signing_key = record->signing_key };
    }
    if (self == NULL || rank >= self->count)
        return (member_texts){ 0 };
    founder = &self->members[rank];
    return (member_texts){ .name = founder->name,
                           .endpoint = founder->endpoint,
                           .public_key = founder->public_key,
                           .signing_key = founder->signing_key };
}

static const char *
unless_empty(const char *text)
{
    return text != NULL && text[0] != '\0' ? text : NULL;
}

const char *
p2p_swarm_node_name(const p2p_swarm *self, size_t rank)
{
    return unless_empty(member_at(self, rank).name);
}

static const char *
name_of(const void *swarm, size_t rank)
{
    return p2p_swarm_node_name(swarm, rank);
}

size_t
p2p_swarm_find_name(const p2p_swarm *self, const char *name)
{
    return p2pi_word_search(name, name_of, self, p2p_swarm_size(self));
}

const char *
p2p_swarm_endpoint(const p2p_swarm *self, size_t rank)
{
    return unless_empty(member_at(self, rank).endpoint);
}

const char *
p2p_swarm_public_key(const p2p_swarm *self, size_t rank)
{
    return unless_empty(member_at(self, rank).public_key);
}

const char *
p2p_swarm_signing_key(const p2p_swarm *self, size_t rank)
{
    return unless_empty(member_at(self, rank).signing_key);
}

p2p_status
p2p_swarm_rank_of(const p2p_swarm *self, const char *key, size_t *rank)
{
    if (self == NULL || key == NULL || rank == NULL)
        return p2pi_fail_null(__func__);
    for (size_t i = 0; i < p2p_swarm_size(self); i++)
        if (p2p_swarm_public_key(self, i) != NULL && strcmp(p2p_swarm_public_key(self, i), key) == 0) {
            *rank = i;
            return P2P_OK;
        }
    return p2p_fail(P2P_EREFUSED, "key %.40s: no node in the swarm configuration has this key", key);
}
