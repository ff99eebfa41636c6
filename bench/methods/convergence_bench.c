/*
 * Rounds and bits to a relative error of 1e-6 of every node's iterate, ||X - 1 x*'|| <= 1e-6 ||1 x*'||: logistic
 * regression with lambda = 0.01 on eight nodes in a ring, simulated, two swarms at a time.
 *
 * Usage: convergence_bench [DATA...]; default sample:breast-cancer sample:a9a. Steps are those that were best of a
 * small grid on breast-cancer. Its yardsticks come from another implementation of the same recursions, in double
 * precision, with bits as papers count them: codes, scales and indices in their fixed widths. The yardstick of
 * payload bits is the same count of this run, so that the ratio shows what frames and whole bytes cost, or entropy
 * codes save.
 */
#include "../harness/bench.h"

#include <math.h>
#include <p2popt/internal/all.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { NODES = 8, NEIGHBOURS = 2, ROUNDS = 20000, THREADS = 2, APART = 64, DIM_MAX = 1000 };
static const char problem[] = "logistic:lambda=0.01";
static const double goal = 1e-6;

/* ---- what is run */

typedef struct {
    const char *method, *compressor;
    double step; /* in units of 1/L */
    const char *more;
    double rounds, bits; /* yardsticks on breast-cancer */
} pair;

static const pair pairs[] = {
    { "dyna-cold", "binary", 1.4, "gossip=0.2,dual=0.1,scale=1,decay=0.9964", 3205, 1538400 },
    { "dyna-cold", "levels:bits=2", 1.4, "gossip=0.2,dual=0.1,scale=1,decay=0.9964", 3017, 2896320 },
    { "cold", "sign", 1, "gossip=0.4,dual=0.02", 3329, 5006816 },
    { "cold", "qinf:bits=2", 1.4, "gossip=0.4", 2369, 5837216 },
    { "cold", "qinf:bits=4", 1.4, "gossip=0.5", 2369, 8111456 },
    { "cold", "topk:k=10%", 1, "gossip=0.3,dual=0.06", 3321, 10999152 },
    { "cold", "identity", 1.8, "gossip=0.5", 1841, 56555520 },
    { "lead", "qinf:bits=2", 1, "gossip=0.5,alpha=0.2", 3321, 8211200 },
    { "beer", "sign", 0.4, "gossip=0.3", 8305, 24981440 },
    { "beer", "qinf:bits=2", 0.4, "gossip=0.3", 8305, 40927040 },
    { "beer", "topk:k=10%", 0.4, "gossip=0.3", 8309, 55038816 },
    { "cgt", "sign", 0.4, "gossip=0.3", 8305, 24981440 },
    { "cgt", "qinf:bits=2", 0.4, "gossip=0.3", 8305, 40925600 },
    { "cgt", "topk:k=10%", 0.4, "gossip=0.3", 8309, 55038816 },
    { "nids", "identity", 1.8, "lazy=0.5", 1841, 56524800 },
    { "d2", "identity", 1.8, "lazy=0.9", 0, 0 },
    { "extra", "identity", 0.9, "schedule=const", 3689, 113326080 },
    { "gt", "identity", 0.7, "order=diging", 4741, 291287040 },
};
enum { PAIRS = sizeof pairs / sizeof *pairs };

/* ---- one run */

typedef struct {
    const char *name;
    p2p_data *shard[NODES];
    size_t dim;
    double smoothness, optimum[DIM_MAX], norm; /* of x* */
} task;

typedef struct {
    const task *of;
    double error[APART], bits[APART], vectors[APART]; /* sums over the nodes, of a round modulo APART */
    size_t told[APART];
    volatile int stop;
    double rounds, payload, sent; /* at the goal; rounds is 0 before */
    double *last;                 /* where node 0's last iterate goes; NULL: nowhere */
} run;

static p2p_status
problem_of(void *user, size_t rank, p2p_problem **out)
{
    const run *self = user;

    return p2p_problem_new_builtin(out, problem, self->of->shard[rank], P2P_F64, rank, NODES, 0);
}

static void
report(void *user, const p2p_report *r)
{
    run *self = user;
    const size_t at = r->round % APART;

    if (r->end != P2P_END_NONE) {
        if (self->last != NULL && r->rank == 0 && r->x.data != NULL)
            memcpy(self->last, r->x.data, r->x.dim * sizeof(double));
        return;
    }
    if (self->told[at] == NODES)
        self->told[at] = 0, self->error[at] = self->bits[at] = self->vectors[at] = 0;
    for (size_t i = 0; i < r->x.dim; i++) {
        const double away = p2p_vec_get(r->x, i) - self->of->optimum[i];

        self->error[at] += away * away;
    }
    self->bits[at] += (double)r->statistics->bits_sent;
    self->vectors[at] += (double)r->statistics->vectors_sent;
    if (++self->told[at] < NODES || self->rounds > 0 || !(sqrt(self->error[at] / NODES) <= goal * self->of->norm))
        return;
    self->rounds = r->round;
    self->payload = NEIGHBOURS * self->bits[at];
    self->sent = NEIGHBOURS * self->vectors[at];
    self->stop = 1;
}

static p2p_status
set_up(p2p_swarm *swarm, const char *method, const char *compressor)
{
    char rounds[16];
    p2p_status st;

    snprintf(rounds, sizeof rounds, "%d", ROUNDS);
    if ((st = p2p_swarm_set(swarm, "topology", "ring")) != P2P_OK ||
        (st = p2p_swarm_set(swarm, "method", method)) != P2P_OK ||
        (st = p2p_swarm_set(swarm, "compressor", compressor)) != P2P_OK ||
        (st = p2p_swarm_set(swarm, "rounds", rounds)) != P2P_OK ||
        (st = p2p_swarm_set(swarm, "tolerance", "0")) != P2P_OK)
        return st;
    for (size_t i = 0; i < NODES && st == P2P_OK; i++)
        st = p2p_swarm_add(swarm, NULL, NULL);
    return st;
}

static void
simulate(run *self, const pair *p)
{
    p2p_node_config config = { .size = sizeof config, .report_every = 1, .on_report = report, .user = self };
    char method[256];
    p2p_status st;

    snprintf(method, sizeof method, "%s:step=%.17g,%s", p->method, p->step / self->of->smoothness, p->more);
    if ((st = p2p_swarm_new(&config.swarm)) == P2P_OK && (st = set_up(config.swarm, method, p->compressor)) == P2P_OK)
        st = p2p_swarm_run(&config, "sim", problem_of, &self->stop);
    if (st != P2P_OK && st != P2P_EDIVERGED)
        bench_fail(method, p2p_last_error());
    p2p_swarm_destroy(&config.swarm);
}

/* ---- the problem, and its optimum by the method that goes there without compression */

static void
open_task(task *self, const char *data)
{
    static const pair exact = {
        .method = "nids", .compressor = "identity", .step = 1.8, .more = "lazy=0.5", .rounds = 0, .bits = 0
    };
    run solving = { .of = self, .last = self->optimum };

    memset(self, 0, sizeof *self);
    self->name = strncmp(data, "sample:", 7) == 0 ? data + 7 : data;
    for (size_t i = 0; i < NODES; i++) {
        p2p_problem *f = NULL;
        double L, mu;

        if (p2p_data_read(&self->shard[i], data,
                          &(p2p_shard){ .size = sizeof(p2p_shard), .nodes = NODES, .rank = i, .rule = NULL }) !=
                P2P_OK ||
            p2p_problem_new_builtin(&f, problem, self->shard[i], P2P_F64, i, NODES, 0) != P2P_OK ||
            p2p_problem_constants(f, &L, &mu) != P2P_OK)
            bench_fail(data, p2p_last_error());
        self->dim = p2p_problem_dim(f);
        self->smoothness = fmax(self->smoothness, L);
        p2p_problem_destroy(&f);
    }
    if (self->dim > DIM_MAX)
        bench_fail(data, "more than 1000 features");
    self->norm = -1; /* no goal yet */
    simulate(&solving, &exact);
    self->norm = p2p_vec_norm2((p2p_view){ self->optimum, self->dim, P2P_F64 });
}

static void
close_task(task *self)
{
    for (size_t i = 0; i < NODES; i++)
        p2p_data_destroy(&self->shard[i]);
}

/* ---- all pairs */

typedef struct {
    const task *of;
    run runs[PAIRS];
    size_t next;
    pthread_mutex_t lock;
} queue;

static void *
work(void *user)
{
    queue *self = user;

    for (;;) {
        size_t i;

        pthread_mutex_lock(&self->lock);
        i = self->next++;
        pthread_mutex_unlock(&self->lock);
        if (i >= PAIRS)
            return NULL;
        self->runs[i].of = self->of;
        simulate(&self->runs[i], &pairs[i]);
    }
}

static void
run_all(queue *self)
{
    pthread_t threads[THREADS];

    pthread_mutex_init(&self->lock, NULL);
    for (size_t i = 0; i < THREADS; i++)
        if (pthread_create(&threads[i], NULL, work, self) != 0)
            bench_fail("threads", "there are not enough");
    for (size_t i = 0; i < THREADS; i++)
        pthread_join(threads[i], NULL);
    pthread_mutex_destroy(&self->lock);
}

/* Bits of a message as papers count; NaN where they depend on the data. */
static double
nominal(const char *compressor, size_t dim)
{
    p2p_compressor *c = NULL;
    double bits;

    if (p2p_compressor_new(&c, compressor, &(p2p_vector_shape){ dim, P2P_F64, NODES }) != P2P_OK)
        bench_fail(compressor, p2p_last_error());
    bits = p2p_compressor_constants_of(c)->bits_nominal;
    p2p_compressor_destroy(&c);
    return bits;
}

typedef enum { TO_GOAL_ROUNDS, TO_GOAL_BITS, TO_GOAL_PAYLOAD } measure;

static void
print(const queue *self, measure what)
{
    static const char *const titles[] = { "rounds", "bits", "payload bits" };
    const int is_known = strcmp(self->of->name, "breast-cancer") == 0;
    char section[96], name[96], size[32];

    snprintf(section, sizeof section, "%s to 1e-6: %s", titles[what], self->of->name);
    snprintf(size, sizeof size, "%d nodes, d=%zu", NODES, self->of->dim);
    for (size_t i = 0; i < PAIRS; i++) {
        const pair *p = &pairs[i];
        const run *r = &self->runs[i];
        const double bits = r->sent * nominal(p->compressor, self->of->dim);

        snprintf(name, sizeof name, "%s %s", p->method, p->compressor);
        if (r->rounds == 0 && what == TO_GOAL_ROUNDS)
            bench_note(name, "not within 20000 rounds");
        if (r->rounds == 0)
            continue;
        if (what == TO_GOAL_ROUNDS)
            bench_row(section, name, size, r->rounds, "rounds", is_known ? p->rounds : 0);
        else if (what == TO_GOAL_BITS)
            bench_row(section, name, size, bits, "bit", is_known ? p->bits : 0);
        else
            bench_row(section, name, size, r->payload, "bit", bits);
    }
}

int
main(int argc, char **argv)
{
    static const char *const usual[] = { "sample:breast-cancer", "sample:a9a" };
    static task t;
    static queue all;

    for (int i = 0; i < (argc > 1 ? argc - 1 : 2); i++) {
        open_task(&t, argc > 1 ? argv[1 + i] : usual[i]);
        memset(&all, 0, sizeof all);
        all.of = &t;
        run_all(&all);
        print(&all, TO_GOAL_ROUNDS);
        print(&all, TO_GOAL_BITS);
        print(&all, TO_GOAL_PAYLOAD);
        close_task(&t);
    }
    return 0;
}
