/*
 * Training methods: special cases in which two coincide, equal results on different topologies, and refusals.
 *
 * Node 0 of a star is the server (also hub or root). `up` compresses the messages to it, and `down` those from it. A
 * shift is a running estimate of a worker's gradient, as in DIANA, from which only the difference is sent. "/L"
 * divides a step size by the smoothness constant. Tolerances of 1e-11 or less allow only for rounding.
 */
#include "trial.h"

#include "core/engine/step_schedule.h"

#include <math.h>
#include <string.h>

enum { NODES = 5, DIM = 20 };

static void
open_of(trial *t, const char *topology, p2p_dtype type)
{
    trial_open(t, (trial_setup){ .topology = topology,
                                 .nodes = NODES,
                                 .problem = "quadratic:dim=20",
                                 .floats = type == P2P_F32,
                                 .seed = 3 });
}

static void
open_quadratics(trial *t, const char *topology)
{
    open_of(t, topology, P2P_F64);
}

static const void *
iterate(const trial *t, size_t node)
{
    return p2pi_engine_iterate(t->swarm.engines[node]).data;
}

/* ---- a2sgd */

/* Nodes with different data drift apart. They notice at their first synchronisation, in the 30th round. */
START_TEST(a2sgd_tells_how_far_models_are_apart)
{
    static const char *const topologies[] = { "star", "path" };
    trial t;

    open_quadratics(&t, topologies[_i]);
    ck_ok(trial_start(&t, "a2sgd:step=0.2/L,sync=30,per=layer", "auto"));
    ck_ok(lockstep_rounds(&t.swarm, 0, 29));
    ck_assert_ptr_null(p2pi_engine_warning(t.swarm.engines[0]));
    ck_ok(lockstep_round(&t.swarm, 29));
    ck_assert_ptr_nonnull(strstr(p2pi_engine_warning(t.swarm.engines[0]), "of their mean after 30 rounds"));
    trial_close(&t);
}
END_TEST

/* ---- special cases */

static const struct {
    const char *one, *other;
} identities[] = {
    { "comp-ams:step=0.05,up=identity", "amsgrad:step=0.05" },
    { "clan:step=0.05,up=identity", "lans:step=0.05" },
    { "gmc:step=0.1/L,up=identity", "heavy-ball:step=0.1/L" },
    { "gmc+:step=0.1/L,up=identity", "heavy-ball:step=0.1/L" },
    { "def:step=0.1/L,up=identity", "heavy-ball:step=0.1/L" },
    { "def-a:step=0.1/L,up=identity", "heavy-ball:step=0.1/L" },
    { "dgc:step=0.1/L,k=100%,mask=no", "heavy-ball:step=0.1/L" },
    { "dgc:step=0.1/L,k=100%,mask=no,nesterov=yes", "nesterov:step=0.1/L" },
    { "dgc:step=0.1/L,k=100%", "sgd:step=0.1/L" },
    { "3lc:step=0.1/L,up=identity", "heavy-ball:step=0.1/L" },
    { "sgd:step=0.1/L,wd=0.1,optimiser=add,beta=0", "sgd:step=0.2/L,wd=0.1" },
    { "adam:step=0.05,wd=0.1,optimiser=adamw", "adamw:step=0.05,wd=0.1" },
    { "allreduce:step=0.1/L", "sgd:step=0.1/L" },
    { "scalecom:step=0.1/L,up=(clt:k=100%,beta=0.1)", "heavy-ball:step=0.1/L" },
    { "powersgd:step=0.1/L,up=identity", "sgd:step=0.1/L,optimiser=add" },
    { "sgd:step=0.1/L", "gd:step=0.1/L" },
    { "local-sgd:step=0.1/L,tau=1", "sgd:step=0.1/L" },
    { "fedcom:step=0.1/L,tau=1,up=identity", "sgd:step=0.1/L" },
    { "fedcomgate:step=0.1/L,tau=1,up=identity", "sgd:step=0.1/L" },
    { "scaffold:step=0.1/L,tau=1", "sgd:step=0.1/L" },
    { "qsparse-local:step=0.1/L,tau=5,up=topk:k=100%", "local-sgd:step=0.1/L,tau=5" },
    { "scaffnew:step=0.1/L,p=1", "sgd:step=0.1/L" },
    { "diloco:step=0.1/L,tau=5", "local-sgd:step=0.1/L,tau=5,optimiser=nesterov,glr=0.7" },
    { "sparseloco:step=0.1/L,error-decay=1,up=topk:k=4", "qsparse-local:step=0.1/L,up=topk:k=4" },
    { "streaming-diloco:fragments=1,overlap=0,mix=0,outer=lamb", "diloco:outer=lamb,outer-step=0.4" },
    { "fedp3:step=0.1/L,tau=5,global=1", "local-sgd:step=0.1/L,tau=5" },
    { "laser:step=0.1/L", "heavy-ball:step=0.1/L" },
    { "zsgd:step=0.1/L", "heavy-ball:step=0.1/L" },
    { "compose:step=0.1/L,collective=all-reduce", "sgd:step=0.1/L" },
    { "compose:step=0.05,optimiser=lans,up=sign,down=same", "clan:step=0.05" },
    { "compose:step=0.1/L,source=global-momentum,up=topk:k=4", "gmc:step=0.1/L,up=topk:k=4" },
    { "compose:step=0.01,source=momentum,collective=majority", "signum-mv:step=0.01" },
    /* Rescaling the error memory whenever the step size changes is the same as storing errors of steps. */
    { "compose:step=0.1/L,schedule=inv,slope=0.1,source=global-momentum,momentum=0,up=topk:k=4",
      "sgd:step=0.1/L,schedule=inv,slope=0.1,ef-rescale=yes,up=topk:k=4" },
    { "compose:step=0.1/L,source=gate,up=qinf:bits=4", "fedcomgate:step=0.1/L" },
    { "compose:step=0.1/L,optimiser=heavy-ball,collective=hub-model,up=threelc,down=same", "3lc:step=0.1/L" },
    { "choco-opt:step=0.1/L,gossip=1,optimiser=sgd", "sgd:step=0.1/L" },
};
enum { IDENTITIES = sizeof identities / sizeof *identities };

/* Each pair in `identities` is algebraically the same method, so the iterates agree in every round. */
START_TEST(rows_are_others_in_special_cases)
{
    trial a, b;

    /* Gossip computes the exact mean only on a complete graph. */
    open_quadratics(&a, strncmp(identities[_i].one, "choco", 5) == 0 ? "complete" : "star");
    open_quadratics(&b, "star");
    ck_ok(trial_start(&a, identities[_i].one, "auto"));
    ck_ok(trial_start(&b, identities[_i].other, "auto"));
    for (uint32_t k = 0; k < 30; k++) {
        ck_ok(lockstep_round(&a.swarm, k));
        ck_ok(lockstep_round(&b.swarm, k));
        ck_assert_double_le(
            p2p_vec_distance(p2pi_engine_iterate(a.swarm.engines[0]), p2pi_engine_iterate(b.swarm.engines[0])),
            1e-11);
    }
    trial_close(&a);
    trial_close(&b);
}
END_TEST

/* The star uses error feedback with this biased compressor. The ring's all-reduce matches it only if it does too. */
START_TEST(all_reduce_in_one_piece_has_error_feedback)
{
    const char *method = "sgd:step=0.1/L,layers=no,up=(randk:k=4,shared=1,scale=0)";
    trial ring, star;

    open_quadratics(&ring, "ring");
    open_quadratics(&star, "star");
    ck_ok(trial_start(&ring, method, "auto"));
    ck_ok(trial_start(&star, method, "auto"));
    ck_ok(lockstep_rounds(&ring.swarm, 0, 30));
    ck_ok(lockstep_rounds(&star.swarm, 0, 30));
    for (size_t j = 0; j < ring.d; j++)
        ck_assert_double_eq_tol(((const double *)iterate(&ring, 0))[j], ((const double *)iterate(&star, 0))[j],
                                1e-11);
    trial_close(&ring);
    trial_close(&star);
}
END_TEST

/* The root corrects the mean by the shifts, so workers cannot compute it from forwarded messages. */
START_TEST(shifts_keep_models_equal_with_down_nonzeros)
{
    trial t;

    open_quadratics(&t, "star");
    ck_ok(trial_start(&t, "compose:step=0.1/L,estimator=shift,up=qinf:bits=4,down=nonzeros", "auto"));
    ck_ok(lockstep_rounds(&t.swarm, 0, 30));
    ck_assert_mem_eq(iterate(&t, 0), iterate(&t, 1), t.d * sizeof(double));
    trial_close(&t);
}
END_TEST

/*
 * The mean of five top-1 messages has at most 5 nonzero entries of 20. Sending only those, with their indices, gives
 * the same iterates for less than half of the bits.
 */
START_TEST(zeros_need_not_go_down)
{
    trial a, b;

    open_quadratics(&a, "star");
    open_quadratics(&b, "star");
    ck_ok(trial_start(&a, "heavy-ball:step=0.1/L,up=topk:k=1", "auto"));
    ck_ok(trial_start(&b, "heavy-ball:step=0.1/L,up=topk:k=1,down=nonzeros", "auto"));
    ck_ok(lockstep_rounds(&a.swarm, 0, 20));
    ck_ok(lockstep_rounds(&b.swarm, 0, 20));
    ck_assert_mem_eq(iterate(&a, 1), iterate(&b, 1), DIM * sizeof(double));
    ck_assert_double_lt(b.swarm.bits_down, a.swarm.bits_down / 2);
    trial_close(&a);
    trial_close(&b);
}
END_TEST

/* Counts the messages that the hub relays to worker 1 (first byte 0), and truncates them from round cut_from. */
typedef struct {
    size_t relayed;
    uint32_t cut_from;
} overheard;

static p2p_status
listen(void *user, uint32_t round, size_t from, size_t to, p2pi_message *message)
{
    overheard *o = user;

    if (from != 0 || to != 1 || message->len == 0 || message->bytes[0] != 0)
        return P2P_OK;
    o->relayed++;
    message->len -= round >= o->cut_from;
    return P2P_OK;
}

/*
 * If the workers' messages together are shorter than their mean, the hub relays them instead. The iterates must not
 * change, and a truncated message must be refused.
 */
START_TEST(short_messages_go_down_as_they_came)
{
    static const struct {
        const char *given, *plain;
        int relays;
    } rows[] = { { "adacomp:step=0.01/L", "adacomp:step=0.01/L,down=none", 1 },
                 { "sgd:step=0.1/L,up=topk:k=6+sign,down=nonzeros", "sgd:step=0.1/L,up=topk:k=6+sign", 1 },
                 { "sgd:step=0.1/L,up=identity,down=nonzeros", "sgd:step=0.1/L,up=identity", 0 } };
    overheard o = { .cut_from = 20 };
    trial a, b;

    open_quadratics(&a, "star");
    open_quadratics(&b, "star");
    ck_ok(trial_start(&a, rows[_i].given, "auto"));
    ck_ok(trial_start(&b, rows[_i].plain, "auto"));
    a.swarm.said = listen;
    a.swarm.user = &o;
    ck_ok(lockstep_rounds(&a.swarm, 0, 20));
    ck_ok(lockstep_rounds(&b.swarm, 0, 20));
    ck_assert_mem_eq(iterate(&a, 1), iterate(&b, 1), DIM * sizeof(double));
    ck_assert_int_eq(o.relayed > 0, rows[_i].relays);
    if (rows[_i].relays)
        ck_fails(lockstep_rounds(&a.swarm, 20, 40), P2P_EPROTO, "relayed messages");
    trial_close(&a);
    trial_close(&b);
}
END_TEST

/* In each pair, a method composed from parts equals a dedicated gradient estimator with the same optimiser. */
START_TEST(shifts_are_those_of_estimators)
{
    static const struct {
        const char *composed, *method, *compressor;
    } pairs[] = { { "compose:step=0.1/L,estimator=shift", "ef21:step=0.1/L", "topk:k=4" },
                  { "compose:step=0.1/L,estimator=shift", "diana:step=0.1/L", "randk:k=10" },
                  { "compose:step=0.1/L,estimator=shift,rate=0.2", "ef-bv:step=0.1/L,lam=0.2,nu=1", "topk:k=4" },
                  { "compose:step=0.02,estimator=shift,optimiser=adam,schedule=cosine,total=50",
                    "ef21:step=0.02,optimiser=(adam:schedule=cosine,total=50)", "topk:k=4" },
                  { "heavy-ball:step=0.01/L,beta=0.8", "marina:step=0.01/L,optimiser=heavy-ball:beta=0.8",
                    "identity" },
                  { "lamb:step=0.01,warmup=9", "dasha:step=0.01,optimiser=(lamb:warmup=9)", "identity" } };
    trial a, b;

    open_quadratics(&a, "star");
    open_quadratics(&b, "star");
    ck_ok(trial_start(&a, pairs[_i].composed, pairs[_i].compressor));
    ck_ok(trial_start(&b, pairs[_i].method, pairs[_i].compressor));
    ck_ok(lockstep_rounds(&a.swarm, 0, 40));
    ck_ok(lockstep_rounds(&b.swarm, 0, 40));
    ck_assert_double_le(
        p2p_vec_distance(p2pi_engine_iterate(a.swarm.engines[1]), p2pi_engine_iterate(b.swarm.engines[1])), 1e-12);
    trial_close(&a);
    trial_close(&b);
}
END_TEST

/* ---- topologies */

static const char *const rows[] = {
    "sgd:step=0.1/L,up=topk:k=4",
    "compose:step=0.05/L,part=2,up=topk:k=4,optimiser=heavy-ball",
    "compose:step=0.05/L,part=3,estimator=shift,up=qinf,down=same",
    "compose:step=0.01,part=3,collective=majority",
    "heavy-ball:step=0.1/L,up=qinf",
    "nesterov:step=0.1/L",
    "adam:schedule=cosine,total=20",
    "amsgrad:warmup=5",
    "adamw",
    "lamb",
    "lans",
    "comp-ams",
    "clan",
    "onebit-sgd:step=0.1/L",
    "onebit-adam:warm=4",
    "fo-sgd:step=0.01/L",
    "fo-sgd:step=0.01/L,lam=3",
    "sketched-ams:k=30%",
    "sketched-ams:k=30%,averaging=parameter",
    "local-sgd:step=0.1/L",
    "diloco:inner=adamw",
    "sparseloco",
    "streaming-diloco:fragments=3,overlap=2",
    "fedcom:step=0.1/L",
    "fedcomgate:step=0.1/L",
    "qsparse-local:step=0.1/L",
    "scaffold:step=0.1/L",
    "natural-sgd:step=0.1/L",
    "terngrad:step=0.1/L",
    "adacomp:step=0.01/L",
    "3lc:step=0.05/L",
    "gmc:step=0.05/L,up=topk:k=4",
    "gmc+:step=0.05/L,up=(randk:k=4,shared=1,scale=0)",
    "def:step=0.05/L,up=(randk:k=4,shared=1,scale=0)",
    "dgc:step=0.05/L,k=10%,warm=2,epoch=4,clip=5",
    "signsgd-mv",
    "signum-mv",
    "demo:k=3,chunk=10,wd=0.1",
    "powersgd:step=0.01/L,up=powersgd:rank=1",
    "powersgd+:step=0.01/L",
    "acpsgd:step=0.01/L",
    "greedylore:step=0.01/L",
    "greedylore-adam",
    "scalecom:step=0.01/L",
    "qallreduce:step=0.1/L",
    "qallreduce-ms:step=0.1/L",
    "signum",
    "fedp3:step=0.1/L,agg=weighted,noise=0.01",
};
enum { ROWS = sizeof rows / sizeof *rows };

/*
 * On a complete graph, every node does the server's work in the same order, so all models are bitwise equal. Each row
 * runs in double and then in single precision.
 */
START_TEST(star_and_complete_graph_have_the_same_bits)
{
    const p2p_dtype type = _i < ROWS ? P2P_F64 : P2P_F32;
    const size_t bytes = DIM * p2p_dtype_size(type);
    trial a, b;

    open_of(&a, "star", type);
    open_of(&b, "complete", type);
    ck_ok(trial_start(&a, rows[_i % ROWS], "auto"));
    ck_ok(trial_start(&b, rows[_i % ROWS], "auto"));
    ck_ok(lockstep_rounds(&a.swarm, 0, 12));
    ck_ok(lockstep_rounds(&b.swarm, 0, 12));
    for (size_t i = 0; i < NODES; i++) {
        ck_assert_mem_eq(iterate(&a, 0), iterate(&a, i), bytes);
        ck_assert_mem_eq(iterate(&a, 0), iterate(&b, i), bytes);
    }
    trial_close(&a);
    trial_close(&b);
}
END_TEST

/* A ring computes the mean by an all-reduce, which adds in another order than a server. */
START_TEST(rings_have_the_same_but_for_rounding)
{
    static const char *const sums[] = { "adam", "local-sgd:step=0.1/L",
                                        "def:step=0.05/L,up=(randk:k=4,shared=1,scale=0)",
                                        "gmc+:step=0.05/L,up=(randk:k=4,shared=1,scale=0)" };
    trial a, b;

    open_quadratics(&a, "star");
    open_quadratics(&b, "ring");
    ck_ok(trial_start(&a, sums[_i], "auto"));
    ck_ok(trial_start(&b, sums[_i], "auto"));
    ck_ok(lockstep_rounds(&a.swarm, 0, 12));
    ck_ok(lockstep_rounds(&b.swarm, 0, 12));
    ck_assert_double_le(
        p2p_vec_distance(p2pi_engine_iterate(a.swarm.engines[0]), p2pi_engine_iterate(b.swarm.engines[2])), 1e-11);
    trial_close(&a);
    trial_close(&b);
}
END_TEST

/* ---- layers */

enum { ROWS_OF_A = 6, COLS_OF_A = 3, ENTRIES = ROWS_OF_A * COLS_OF_A + 2 };

/* The gradient of |x - c|^2 / 2, where c_i is the node's rank times 1 + i mod 7. */
static p2p_status
pull(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    const double *target = user;

    (void)idx;
    (void)count;
    for (size_t i = 0; i < x.dim; i++)
        p2p_vec_set(g, i, p2p_vec_get(x, i) - *target * (double)(1 + i % 7));
    return P2P_OK;
}

static void
use_layers(trial *t, double *targets)
{
    static const p2p_layer layers[] = { { .name = "A", .rows = ROWS_OF_A, .cols = COLS_OF_A, .offset = 0 },
                                        { .name = "b", .rows = 2, .cols = 1, .offset = ROWS_OF_A * COLS_OF_A } };
    const p2p_problem_definition table = { .size = sizeof table,
                                           .layers = layers,
                                           .layer_count = 2,
                                           .gradient = pull,
                                           .smoothness = 1,
                                           .strong_convexity = 1 };

    for (size_t i = 0; i < t->n; i++) {
        targets[i] = (double)i;
        p2p_problem_destroy(&t->problems[i]);
        ck_ok(p2p_problem_new_custom(&t->problems[i], &table, &targets[i], P2P_F64));
    }
}

/*
 * These methods treat a matrix and a vector layer separately. All nodes must have bitwise the same model, and so must
 * the star and the complete graph. Only the first three methods also run on the ring.
 */
START_TEST(layers_are_reduced_side_by_side)
{
    static const char *const methods[] = { "powersgd:up=powersgd:rank=1,step=0.05",
                                           "qallreduce:step=0.05",
                                           "greedylore:up=(greedylore:rank=1,tau=4,memory=own),step=0.05",
                                           "onebit-sgd:step=0.05",
                                           "lans",
                                           "clan" };
    static const char *const topologies[] = { "star", "complete", "ring" };
    trial t[3];
    double targets[NODES];

    for (size_t k = 0; k < 3; k++) {
        trial_open(&t[k], (trial_setup){
                              .topology = topologies[k], .nodes = NODES, .problem = "quadratic:dim=20", .seed = 3 });
        use_layers(&t[k], targets);
        if (k == 2 && _i > 2)
            continue;
        ck_ok(trial_start(&t[k], methods[_i], "auto"));
        ck_ok(lockstep_rounds(&t[k].swarm, 0, 20));
        ck_assert_mem_eq(iterate(&t[k], 0), iterate(&t[k], 4), ENTRIES * sizeof(double));
    }
    ck_assert_mem_eq(iterate(&t[0], 0), iterate(&t[1], 0), ENTRIES * sizeof(double));
    for (size_t k = 0; k < 3; k++)
        trial_close(&t[k]);
}
END_TEST

/*
 * With different data, plain local steps have a biased fixed point (client drift), which control variates remove. The
 * limits are empirical, and separate convergence from a stall.
 */
START_TEST(control_variates_remove_drift)
{
    static const char *const exact[] = { "scaffold:step=0.2/L,tau=5", "fedcomgate:step=0.2/L,tau=5,up=identity",
                                         "scaffnew:p=0.2" };
    trial t;

    open_quadratics(&t, "star");
    ck_ok(trial_start(&t, exact[_i], "auto"));
    trial_reach(&t, 1e-9, 3000);
    ck_ok(trial_start(&t, "local-sgd:step=0.2/L,tau=5", "auto"));
    ck_ok(lockstep_rounds(&t.swarm, 0, 1000));
    ck_assert_double_gt(lockstep_error(&t.swarm, t.optimum), 1e-3);
    trial_close(&t);
}
END_TEST

/* ---- building blocks */

/* The base step size is 0.2, and the last argument is the round. */
START_TEST(schedules_are_their_formulas)
{
    enum { CONST, STEP, COSINE, INV, SQRT, POLY };
    p2p_step_schedule s = { .every = 5, .total = 20, .factor = 0.1, .least = 0.01, .slope = 0.1, .power = 2 };

    ck_assert_double_eq(p2pi_schedule_at(&s, 0.2, 9), 0.2);
    s.kind = STEP; /* 0.2 factor^floor(round / every) */
    ck_assert_double_eq_tol(p2pi_schedule_at(&s, 0.2, 14), 0.002, 1e-16);
    s.kind = COSINE; /* halfway between 0.2 and `least` at total / 2, and `least` after `total` */
    ck_assert_double_eq_tol(p2pi_schedule_at(&s, 0.2, 10), 0.105, 1e-16);
    ck_assert_double_eq_tol(p2pi_schedule_at(&s, 0.2, 40), 0.01, 1e-16);
    s.kind = INV; /* 0.2 / (1 + slope round) */
    ck_assert_double_eq_tol(p2pi_schedule_at(&s, 0.2, 10), 0.1, 1e-16);
    s.kind = SQRT; /* 0.2 / sqrt(1 + slope round) */
    ck_assert_double_eq_tol(p2pi_schedule_at(&s, 0.2, 30), 0.1, 1e-16);
    s.kind = POLY; /* least + (0.2 - least) (1 - round / total)^power */
    ck_assert_double_eq_tol(p2pi_schedule_at(&s, 0.2, 10), 0.01 + 0.19 / 4, 1e-16);
    s.kind = CONST;
    s.warmup = 4; /* 0.2 (round + 1) / warmup */
    ck_assert_double_eq_tol(p2pi_schedule_at(&s, 0.2, 0), 0.05, 1e-16);
    ck_assert_double_eq_tol(p2pi_schedule_at(&s, 0.2, 3), 0.2, 1e-16);
}
END_TEST

/* ---- what cannot work */

static const struct {
    const char *topology, *method, *compressor, *says;
} refused[] = {
    { "ring", "clan", "auto", "needs a parameter server" },
    { "ring", "sgd:up=topk:k=4", "auto", "not all-reducible" },
    { "ring", "scaffold", "auto", "needs a parameter server" },
    { "star", "scaffnew", "topk:k=4", "needs uncompressed vectors" },
    { "star", "fo-sgd", "topk:k=4", "uses its own compression" },
    { "star", "dgc", "topk:k=4", "uses its own compression" },
    { "star", "variance", "auto", "needs a problem with samples" },
    { "star", "a2sgd", "topk:k=4", "uses its own compression" },
    { "star", "compose:collective=majority,source=gate", "auto", "voting does not support error memory" },
    { "star", "compose:collective=majority", "topk:k=4", "voting sends one bit per entry" },
    { "star", "compose:collective=hub-model,source=delta", "auto", "the server updates the model" },
    { "star", "compose:collective=all-reduce,part=2", "auto", "part=2 needs collective=hub" },
    { "ring", "compose:part=2", "auto", "needs a parameter server" },
    { "star", "compose:part=6", "auto", "part=6: expected 0 (all), or 1 to 5 nodes" },
    { "star", "compose:estimator=shift,ef=yes", "auto", "cannot be combined with ef=yes" },
    { "star", "compose:estimator=shift,collective=all-reduce,up=powersgd:rank=1", "auto", "without memory" },
    { "star", "compose:tau=2", "auto", "tau=2 has no effect with source=gradient: expected source=delta|gate" },
    { "star", "compose:source=global-momentum,optimiser=adam", "auto", "optimiser=adam has no effect" },
    { "star", "sgd:step=0.1,ef=no,ef-rescale=yes", "auto", "ef-rescale=1 has no effect with ef=no" },
    { "star", "adam:schedule=inv,total=9", "auto", "total=9 has no effect with schedule=inv" },
    { "star", "diana:optimiser=(sgd:beta=0.5)", "auto", "beta=0.5 has no effect with optimiser=sgd" },
    { "star", "clan:up=topk:k=4", "randk:k=4",
      "both up=topk:k=4 and compressor \"randk:k=4\" are set: expected only one of them" },
    { "star", "clan:up=topk:k=4", "identity",
      "both up=topk:k=4 and compressor \"identity\" are set: expected only one of them" },
    { "star", "diloco:inner=(sgd:beta=0.5)", "auto", "\"inner\": beta=0.5 has no effect" },
    { "star", "diloco:outer=(sgd:schedule=inv)", "auto", "schedule" },
    { "star", "streaming-diloco:tau=2,overlap=3", "auto", "overlap=3: expected at most tau=2" },
    { "star", "streaming-diloco:fragments=11,overlap=2", "auto", "22 pieces: expected at most 20" },
    { "ring", "noloco", "sign", "identity" },
    { "star", "local-sgd:tau=0", "auto", "tau=0: expected" },
    { "erdos-renyi:p=0.9", "powersgd", "auto", "needs a static ring, star or complete topology" },
    { "star", "powersgd", "topk:k=4", "not all-reducible" },
    { "star", "sgd:step=0", "auto", "step=0: expected" },
    { "star", "heavy-ball:beta=1", "auto", "beta=1: expected" },
    { "star", "adam:optimiser=newton", "auto", "newton" },
    { "star", "clan:up=nothing", "auto", "nothing" },
    { "star", "dgc:k=0", "auto", "k=0: expected" },
};
enum { REFUSED = sizeof refused / sizeof *refused };

START_TEST(what_cannot_work_is_refused)
{
    trial t;

    open_quadratics(&t, refused[_i].topology);
    ck_assert_msg(trial_start(&t, refused[_i].method, refused[_i].compressor) != P2P_OK, "%s was taken",
                  refused[_i].method);
    ck_assert_msg(strstr(p2p_last_error(), refused[_i].says) != NULL, "%s: \"%s\"", refused[_i].method,
                  p2p_last_error());
    trial_close(&t);
}
END_TEST

Suite *control_variates_suite(void);
Suite *fedp3_suite(void);

int
main(void)
{
    Suite *suite = suite_create("training"), *suites[] = { suite, control_variates_suite(), fedp3_suite() };
    TCase *tc = tcase_create("training");

    tcase_add_test(tc, all_reduce_in_one_piece_has_error_feedback);
    tcase_add_test(tc, shifts_keep_models_equal_with_down_nonzeros);
    tcase_add_test(tc, zeros_need_not_go_down);
    tcase_add_loop_test(tc, short_messages_go_down_as_they_came, 0, 3);
    tcase_add_loop_test(tc, a2sgd_tells_how_far_models_are_apart, 0, 2);
    tcase_add_loop_test(tc, shifts_are_those_of_estimators, 0, 6);
    tcase_add_loop_test(tc, rows_are_others_in_special_cases, 0, IDENTITIES);
    tcase_add_loop_test(tc, star_and_complete_graph_have_the_same_bits, 0, 2 * ROWS);
    tcase_add_loop_test(tc, rings_have_the_same_but_for_rounding, 0, 4);
    tcase_add_loop_test(tc, layers_are_reduced_side_by_side, 0, 6);
    tcase_add_loop_test(tc, control_variates_remove_drift, 0, 3);
    tcase_add_test(tc, schedules_are_their_formulas);
    tcase_add_loop_test(tc, what_cannot_work_is_refused, 0, REFUSED);
    suite_add_tcase(suite, tc);
    return run_suites(3, suites);
}
