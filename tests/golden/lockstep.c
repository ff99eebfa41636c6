/*
 * Drives the engines without a protocol, a clock or a network. A round consists of hops. In each hop, all nodes send,
 * all messages are delivered, and all nodes process them.
 */
#include "lockstep.h"

#include "core/engine/engine_state.h"
#include "core/swarm/spec_families.h"

#include <p2popt/internal/problem_details.h>
#include <p2popt/random.h>

#include <math.h>
#include <stdlib.h>
#include <string.h>

/* Stands in for the start-up agreement: each value that the method shares becomes its maximum over all nodes. */
static void
agree_max(lockstep *self)
{
    double *const *values;
    size_t count = p2pi_engine_agreement(self->engines[0], &values);

    for (size_t v = 0; v < count; v++) {
        double largest = -INFINITY;

        for (size_t i = 0; i < self->count; i++) {
            p2pi_engine_agreement(self->engines[i], &values);
            largest = fmax(largest, *values[v]);
        }
        for (size_t i = 0; i < self->count; i++) {
            p2pi_engine_agreement(self->engines[i], &values);
            *values[v] = largest;
        }
    }
}

p2p_status
lockstep_engine(p2pi_engine **out, const p2pi_engine_config *config)
{
    p2pi_engine_config found = *config;
    const p2p_status st = found.table == NULL ? p2pi_families_method(found.method, &found.table) : P2P_OK;

    return st == P2P_OK ? p2pi_engine_new(out, &found) : st;
}

lockstep_state
lockstep_state_at(const p2pi_engine *engine, size_t i)
{
    for (const p2pi_state *s = p2pi_first_part(engine)->comm.states.first; s != NULL; s = s->next)
        if (i-- == 0)
            return (lockstep_state){ s->name, s->first.data, s->count * s->stride };
    return (lockstep_state){ 0 };
}

void *
lockstep_state_named(const p2pi_engine *engine, const char *name)
{
    lockstep_state s;

    for (size_t i = 0; (s = lockstep_state_at(engine, i)).data != NULL && strcmp(s.name, name) != 0;)
        i++;
    return s.data;
}

static p2p_status
add_node(lockstep *self, const p2pi_engine_config *config)
{
    lockstep_sent *sent = &self->sent[config->rank];
    const p2p_status st = lockstep_engine(&self->engines[config->rank], config);
    size_t most;

    if (st != P2P_OK)
        return st;
    most = p2pi_engine_traits_of(self->engines[config->rank])->messages + 1;
    if ((sent->message =
             calloc(most * (p2p_topology_at(self->topology, config->rank).degree + 1), sizeof *sent->told)) == NULL)
        return P2P_ENOMEM;
    sent->told = sent->message + most;
    return P2P_OK;
}

p2p_status
lockstep_new(lockstep *out, const p2pi_engine_config *common, p2p_problem *const *problems, const void *start)
{
    p2pi_engine_config config = *common;
    p2p_status st;

    *out = (lockstep){ .count = p2p_topology_size(common->topology),
                       .topology = common->topology,
                       .seed = common->seed };
    if ((out->engines = calloc(out->count, sizeof *out->engines)) == NULL)
        return P2P_ENOMEM;
    st = (out->sent = calloc(out->count, sizeof *out->sent)) != NULL ? p2pi_pool_new(&out->pool) : P2P_ENOMEM;
    for (size_t i = 0; i < out->count && st == P2P_OK; i++) {
        size_t dim = p2p_problem_dim(problems[i]);
        p2p_dtype type = p2p_problem_type(problems[i]);

        config.rank = i;
        config.problem = problems[i];
        config.pool = out->pool;
        if (start != NULL)
            config.start = (p2p_view){ (const char *)start + i * dim * p2p_dtype_size(type), dim, type };
        st = add_node(out, &config);
    }
    if (st != P2P_OK)
        lockstep_clear(out);
    else
        agree_max(out);
    return st;
}

void
lockstep_clear(lockstep *self)
{
    for (size_t i = 0; i < self->count && self->engines != NULL; i++)
        p2pi_engine_destroy(&self->engines[i]);
    for (size_t i = 0; i < self->count && self->sent != NULL; i++)
        free(self->sent[i].message);
    free(self->sent);
    self->sent = NULL;
    free(self->engines);
    self->engines = NULL;
    p2pi_pool_destroy(&self->pool);
}

/* Index of node j among the neighbours of i; the degree if it is none. */
static size_t
index_of(const lockstep *self, size_t i, size_t j)
{
    p2p_neighbourhood at = p2p_topology_at(self->topology, i);
    size_t k = 0;

    while (k < at.degree && at.peers[k] != j)
        k++;
    return k;
}

/* Records a message that the engine sends, and the version of it that each neighbour gets. */
static void
record_message(lockstep_sent *sent, const p2pi_task *task, size_t degree)
{
    sent->count = task->number + 1;
    sent->message[task->number] = task->message;
    for (size_t k = 0; k < degree; k++)
        sent->told[task->number * degree + k] = task->each != NULL ? task->each[k] : task->message;
}

/* Node i works until it listens or has finished its round. */
static p2p_status
advance(lockstep *self, size_t i)
{
    const size_t degree = p2p_topology_at(self->topology, i).degree;
    double bits = -p2pi_engine_counts(self->engines[i]).bits_nominal;
    p2pi_task task;
    p2p_status st;

    while ((st = p2pi_engine_next(self->engines[i], &task)) == P2P_OK && task.kind == P2PI_TASK_SEND)
        record_message(&self->sent[i], &task, degree);
    self->sent[i].listens = task.kind == P2PI_TASK_LISTEN;
    bits += p2pi_engine_counts(self->engines[i]).bits_nominal;
    self->bits_encoded += bits;
    /* Node 0 is the hub, so the hop goes down to the workers if node 0 sends in it. */
    if (degree > 0)
        *(self->sent[0].told[0].bytes != NULL ? &self->bits_down : &self->bits_up) += bits;
    for (size_t k = 0; k < degree; k++)
        self->bits_sent += self->sent[i].told[k].bytes != NULL ? bits : 0;
    return st;
}

p2p_status
lockstep_begin(lockstep *self, size_t i, uint32_t round)
{
    p2pi_engine_round(self->engines[i], round);
    self->sent[i].count = 0;
    return advance(self, i);
}

p2p_status
lockstep_hand(p2pi_engine *to, size_t neighbour, uint32_t slot, const uint8_t *bytes, size_t len)
{
    return p2pi_engine_hear(to, neighbour, slot,
                            (p2pi_message){ .bytes = bytes, .len = len, .doublings = 0, .round = 0 });
}

static p2p_status
deliver(lockstep *self, size_t from, size_t to, uint32_t round)
{
    const size_t degree = p2p_topology_at(self->topology, from).degree, at = index_of(self, to, from);
    p2p_status st = P2P_OK;

    if (self->arrives != NULL && !self->arrives(self->user, round, from, to))
        return P2P_OK;
    for (uint32_t m = 0; m < self->sent[from].count && st == P2P_OK; m++) {
        p2pi_message message = self->sent[from].told[m * degree + index_of(self, from, to)];

        if (self->said != NULL)
            st = self->said(self->user, round, from, to, &message);
        if (st == P2P_OK)
            st = p2pi_engine_hear(self->engines[to], at, m, message);
    }
    return st;
}

p2p_status
lockstep_round(lockstep *self, uint32_t round)
{
    p2p_status st = P2P_OK;

    for (size_t i = 0; i < self->count && st == P2P_OK; i++)
        st = lockstep_begin(self, i, round);
    while (st == P2P_OK && self->sent[0].listens) {
        for (size_t i = 0; i < self->count && st == P2P_OK; i++) {
            p2p_neighbourhood at = p2p_topology_at(self->topology, i);

            for (size_t k = 0; k < at.degree && st == P2P_OK; k++)
                st = deliver(self, at.peers[k], i, round);
        }
        for (size_t i = 0; i < self->count && st == P2P_OK; i++)
            st = p2pi_engine_close(self->engines[i]);
        for (size_t i = 0; i < self->count && st == P2P_OK; i++)
            st = advance(self, i);
    }
    return st;
}

p2p_status
lockstep_rounds(lockstep *self, uint32_t first, uint32_t last)
{
    p2p_status st = P2P_OK;

    for (uint32_t k = first; k < last && st == P2P_OK; k++)
        st = lockstep_round(self, k);
    return st;
}

double
lockstep_error(const lockstep *self, const double *x)
{
    double difference = 0, norm = 0;

    for (size_t i = 0; i < self->count; i++) {
        p2p_view row = p2pi_engine_iterate(self->engines[i]);

        for (size_t k = 0; k < row.dim; k++) {
            difference += (p2p_vec_get(row, k) - x[k]) * (p2p_vec_get(row, k) - x[k]);
            norm += x[k] * x[k];
        }
    }
    return sqrt(difference / norm);
}

static void
announce_topology_change(lockstep *self)
{
    for (size_t i = 0; i < self->count; i++)
        p2pi_engine_changed(self->engines[i], 0);
}

void
lockstep_drop(lockstep *self, size_t i, size_t j)
{
    announce_topology_change(self);
    p2pi_engine_drop(self->engines[i], index_of(self, i, j));
    p2pi_engine_drop(self->engines[j], index_of(self, j, i));
    p2pi_engine_release(self->engines[i], index_of(self, i, j));
    p2pi_engine_release(self->engines[j], index_of(self, j, i));
}

int
lockstep_dropped(const lockstep *self, size_t i, size_t neighbour)
{
    return !self->engines[i]->parts.at[0]->comm.group.member[neighbour].alive;
}

/* Resynchronises one direction of an edge. If `from` is the root, its worker also copies the common state. */
static p2p_status
take_state(lockstep *self, size_t from, size_t to)
{
    const p2pi_engine_traits *traits = p2pi_engine_traits_of(self->engines[from]);
    uint8_t *bytes = malloc(traits->shared + traits->common_bytes + 1);
    size_t len;
    p2p_status st;

    if (bytes == NULL)
        return P2P_ENOMEM;
    len = p2pi_engine_shared_export(self->engines[from], index_of(self, from, to), bytes);
    st = p2pi_engine_shared_check(self->engines[to], bytes, len);
    if (st == P2P_OK)
        p2pi_engine_restore(self->engines[to], index_of(self, to, from), bytes, len);
    if (st == P2P_OK && from == 0 && traits->common_bytes > 0 && !traits->replicates_state) {
        p2pi_engine_common_export(self->engines[from], bytes);
        st = p2pi_engine_follow(self->engines[to], bytes, traits->common_bytes);
    }
    free(bytes);
    return st;
}

p2p_status
lockstep_restore(lockstep *self, size_t i, size_t j)
{
    p2p_status st = take_state(self, i, j);

    announce_topology_change(self);
    return st == P2P_OK ? take_state(self, j, i) : st;
}
