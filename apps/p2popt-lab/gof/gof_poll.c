/* Collects one answer from every user and distributes all answers to every node. See gof_poll.h. */
#include "gof/gof_poll.h"

#include "gof/gof_statistic.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

/* ---- the method: flood the table of answers, sending only differences */

typedef struct {
    p2p_method_options common;
    p2p_text question;
    p2p_collective *told;
} poll_method;

/* The problem returns this node's part of the table in place of a gradient. */
static p2p_status
poll_start(void *instance, p2p_method_context *m)
{
    poll_method *self = instance;

    P2P_TRY(p2p_collective_open(m, &self->told,
                                &(p2p_collective_config){ .name = "told",
                                                          .memory = P2P_MEMORY_REFERENCE,
                                                          .rate = 1,
                                                          .gain = 1,
                                                          .flags = P2P_COLLECTIVE_AGGREGATED }));
    P2P_TRY(p2p_problem_grad(m->problem, p2p_view_of(m->x), NULL, 0, m->g));
    p2p_vec_copy(m->x, p2p_view_of(m->g));
    return P2P_OK;
}

static p2p_status
poll_send(void *instance, p2p_method_context *m)
{
    return p2p_collective_send(m, ((poll_method *)instance)->told, p2p_view_of(m->x));
}

static p2p_status
poll_receive(void *instance, p2p_method_context *m)
{
    return p2p_collective_receive(m, ((poll_method *)instance)->told, m->x);
}

static const p2p_option poll_options[] = { { "question", P2P_OPT_TEXT, "", NULL, NULL, "parameters of the poll",
                                             offsetof(poll_method, question) },
                                           { NULL, P2P_OPT_TEXT, NULL, NULL, NULL, NULL, 0 } };

static const p2p_stage poll_stage = { .send = poll_send, .receive = poll_receive };
static const p2p_method poll_table = {
    .size = sizeof(p2p_method),
    .entry = { .name = "poll",
               .help = "floods the answers of a poll",
               .source = NULL,
               .options = poll_options,
               .param_size = offsetof(poll_method, told) },
    .traits = P2P_METHOD_RANGE,
    .instance_size = sizeof(poll_method),
    .start = poll_start,
    .stages = &poll_stage,
    .stage_count = 1,
};

/* ---- the aggregator: adopt any valid answer that a neighbour knows */

typedef struct {
    int64_t most;
} union_param;

static void
union_apply(const void *param, const p2p_aggregator_input *in, p2p_vec z)
{
    const double most = (double)((const union_param *)param)->most;

    for (size_t i = 0; i < z.dim; i++) {
        double known = 0;

        for (size_t j = 0; j < in->count && known == 0; j++) {
            const double said = p2p_vec_get(in->vectors[j], i);

            if (said >= 1 && said <= most && said == floor(said))
                known = said;
        }
        p2p_vec_set(z, i, known);
    }
}

static const p2p_option union_options[] = { { "most", P2P_OPT_INT, "65536", "1", "65536", "largest entry",
                                              offsetof(union_param, most) },
                                            { NULL, P2P_OPT_TEXT, NULL, NULL, NULL, NULL, 0 } };

static const p2p_aggregator_definition union_table = {
    .size = sizeof(p2p_aggregator_definition),
    .entry = { .name = "union",
               .help = "copies a neighbour's answers",
               .source = NULL,
               .options = union_options,
               .param_size = sizeof(union_param) },
    .extra_vectors = 1,
    .breakdown = "0",
    .apply = union_apply,
};

/* ---- the nodes */

typedef struct {
    const gof_poll *poll;
    size_t rank;
} voter;

static p2p_status
own_answers(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    const voter *self = user;
    const gof_poll *poll = self->poll;
    uint32_t *own = malloc(poll->users * sizeof *own);

    (void)x;
    (void)idx;
    (void)count;
    if (own == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for %zu answers", poll->users);
    for (size_t u = 0; u < poll->users; u++)
        own[u] = GOF_SILENT;
    poll->ask(poll->user, self->rank, own);
    for (size_t u = 0; u < poll->users; u++)
        p2p_vec_set(g, u, own[u] == GOF_SILENT ? 0 : own[u] + 1.0);
    free(own);
    return P2P_OK;
}

typedef struct {
    const gof_poll *poll;
    voter *voters;
    uint32_t *answers;
    size_t first, differs; /* nodes that came to the end, and one that knows something else; SIZE_MAX: none yet */
} polling;

static p2p_status
problem_of(void *user, size_t rank, p2p_problem **out)
{
    polling *self = user;
    const p2p_layer table = { .name = "answers", .rows = self->poll->users, .cols = 1, .offset = 0, .flags = 0 };
    const p2p_problem_definition vt = {
        .size = sizeof vt, .layers = &table, .layer_count = 1, .gradient = own_answers
    };

    self->voters[rank] = (voter){ self->poll, rank };
    return p2p_problem_new_custom(out, &vt, &self->voters[rank], P2P_F32);
}

static void
on_report(void *user, const p2p_report *report)
{
    polling *self = user;

    if (report->end != P2P_END_ROUNDS)
        return;
    for (size_t u = 0; u < self->poll->users; u++) {
        const double entry = p2p_vec_get(report->x, u);
        const uint32_t answer = entry == 0 ? GOF_SILENT : (uint32_t)entry - 1;

        if (self->first == SIZE_MAX)
            self->answers[u] = answer;
        else if (answer != self->answers[u])
            self->differs = report->rank;
    }
    if (self->first == SIZE_MAX)
        self->first = report->rank;
}

/* Twice the diameter, since a node that leaves makes paths longer. */
static p2p_status
settle(const gof_poll *poll, size_t diameter)
{
    const unsigned most = 1u << poll->bits;
    char text[4][P2P_TEXT_MAX];
    const char *const settings[][2] = {
        { "method", text[0] },      { "compressor", text[1] }, { "aggregator", text[2] }, { "rounds", text[3] },
        { "granularity", "model" }, { "chunk-size", "0" },     { "channel", "none" },     { "dtype", "f32" },
        { "tolerance", "0" },       { "batch", "0" },          { "report-every", "0" },
    };

    snprintf(text[0], sizeof text[0], "poll:question=%s", poll->question);
    snprintf(text[1], sizeof text[1], "round:limit=%u,code=best", most);
    snprintf(text[2], sizeof text[2], "union:most=%u", most);
    snprintf(text[3], sizeof text[3], "%zu", 2 * diameter + 1);
    for (size_t i = 0; i < sizeof settings / sizeof *settings; i++)
        P2P_TRY(p2p_swarm_set(poll->swarm, settings[i][0], settings[i][1]));
    return P2P_OK;
}

static p2p_status
hold(polling *self)
{
    const gof_poll *poll = self->poll;
    p2p_node_config config = { .size = sizeof config, .swarm = poll->swarm, .on_report = on_report, .user = self };
    p2p_topology *topology = NULL;
    p2p_status st = swarm_part_topology(poll->swarm, p2p_swarm_size(poll->swarm), &topology);

    if (st == P2P_OK)
        st = settle(poll, p2p_topology_diameter(topology));
    p2p_topology_destroy(&topology);
    P2P_TRY(st);
    P2P_TRY(swarm_part_run(poll->part, &config, problem_of));
    if (self->first == SIZE_MAX)
        return p2p_fail(P2P_EIO, "the poll was stopped before its last round");
    if (self->differs != SIZE_MAX)
        return p2p_fail(P2P_EIO,
                        "nodes %zu and %zu received different answers: too many nodes failed, or one is Byzantine",
                        self->first, self->differs);
    return P2P_OK;
}

p2p_status
gof_poll_hold(const gof_poll *poll, uint32_t *answers)
{
    polling self = { .poll = poll, .answers = answers, .first = SIZE_MAX, .differs = SIZE_MAX };
    p2p_status st;

    P2P_TRY(p2p_method_register(&poll_table));
    P2P_TRY(p2p_aggregator_register(&union_table));
    if ((self.voters = calloc(p2p_swarm_size(poll->swarm), sizeof *self.voters)) == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for %zu nodes", p2p_swarm_size(poll->swarm));
    st = hold(&self);
    free(self.voters);
    return st;
}
