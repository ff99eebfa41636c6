#include "engine/windows.h"

#include "base/os/os_memory.h"
#include "collective/reduce/root_routes.h"

#include <math.h>

/* The messages of a node and all its neighbours, in vectors: if there is one window, in the first one, in a later one. */
static const double only_window = 3.1, first_window = 2.4, later_window = 0.6;

/* A sum has one transfer for each layer. A length that depends on the data counts as 0. */
static double
bytes_of_message(const p2p_collective *c)
{
    const p2pi_transfer *t = c->transfers;
    double bits = 0;

    for (size_t at = 0; t != NULL && t->compressor != NULL && at < c->shape.dim; at += t->shape.dim, t = t->next)
        bits += fmax(0, p2p_compressor_constants_of(t->compressor)->bits_nominal);
    return bits / 8;
}

/*
 * Returns the bytes for each sender. The shortest message counts, so that a rare uncompressed one adds no hops. A
 * broadcast has only one sender, and travels only on a star.
 */
static double
bytes_of_part(const p2pi_part *part)
{
    const p2pi_group *group = &part->comm.group;
    double least = (double)p2pi_bytes_of(part->context.x), broadcast = NAN;

    for (const p2p_collective *c = part->collectives; c != NULL; c = c->next)
        if (c->route != &p2pi_route_broadcast)
            least = fmin(least, bytes_of_message(c));
        else if (group->graph == P2PI_STAR)
            broadcast = fmin(broadcast, bytes_of_message(c));
    return fmax(least, broadcast / (double)group->nodes);
}

/* On a topology that changes, only few neighbours send in a round. */
static int
suits_windows(const p2pi_part *part)
{
    for (size_t i = 0; i < part->method->stage_count; i++)
        if (part->method->stages[i].receive_point != NULL && !part->context.send_can_wait)
            return 0;
    return part->comm.group.sends == NULL || part->comm.group.tracked;
}

static int
has_error_feedback(const p2pi_part *part)
{
    int found = 0;

    for (const p2p_collective *c = part->collectives; c != NULL; c = c->next)
        found |= c->memory == P2P_ERROR;
    return found;
}

/*
 * A program that updates the model itself has a model and a gradient besides the vectors of the node. The vector of the
 * error feedback leaves even less memory for messages.
 */
static double
bytes_of_unit(const p2pi_engine_config *config, double vector, int feedback)
{
    const double few_chunks = (feedback ? 2 : 8) * (double)config->chunk; /* their memory is not worth more hops */

    if (!(p2p_problem_flags(config->problem) & P2P_PROBLEM_UPDATES))
        return vector;
    return fmax(vector / (feedback ? 16 : 4), fmin(vector, few_chunks));
}

void
p2pi_windows_choose(const p2pi_parts *parts, const p2pi_engine_config *config)
{
    double unit = 0, total = 0, capacity;

    if (parts->count == 1 || config->part > 0 || config->storage == P2PI_STORE_FULL || !suits_windows(parts->at[0]))
        return;
    for (size_t i = 0; i < parts->count; i++) {
        unit += (double)p2pi_bytes_of(parts->at[i]->context.x);
        total += bytes_of_part(parts->at[i]);
    }
    unit = bytes_of_unit(config, unit, has_error_feedback(parts->at[0])) /
           ((double)p2pi_group_largest_degree(&parts->at[0]->comm.group) + 1);
    capacity = (total <= only_window * unit ? only_window : first_window) * unit;
    for (size_t i = 0; i < parts->count; i++) {
        const double bytes = bytes_of_part(parts->at[i]);

        parts->at[i]->begins_window = i > 0 && bytes > capacity;
        capacity = (parts->at[i]->begins_window ? later_window * unit : capacity) - bytes;
    }
}

size_t
p2pi_window_end(const p2pi_parts *parts, size_t first)
{
    size_t end = first + 1;

    while (end < parts->count && !parts->at[end]->begins_window)
        end++;
    return end;
}

void
p2pi_window_close(const p2pi_parts *parts, size_t first, size_t end)
{
    for (size_t i = first; i < end && end - first < parts->count; i++)
        for (const p2pi_transfer *t = parts->at[i]->comm.hop.opened; t != NULL; t = t->next)
            if (t->out == t->buffer)
                p2pi_os_discard_pages(t->buffer, t->bound);
}
