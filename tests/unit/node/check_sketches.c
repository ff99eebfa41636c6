/* Above 128 parameters, the preconditioner uses a sketch of the Hessian (precond_sketch.c, sketch_*.c). */
#include "core/node/checks/common/check_message.h"
#include "core/wire/bundle.h"
#include "core/wire/short_header.h"
#include "swarms.h"

#include <math.h>
#include <p2popt.h>

/* Above 512 entries, no matrix can help. */
enum { DIM = 520, STEEP = 6, NODES = 3, NO_FORGERY = -1 };

static const double PENALTY = 0.5;

typedef enum { FREE, BOUNDS, ONE_NORM } set_kind;

typedef struct {
    const char *method;
    p2p_dtype type;
    set_kind set;
    double spread;   /* the units of the entries range from 1 / spread to spread */
    double steepest; /* curvature. The other directions have 1 */
    int forges;      /* the wave whose first sketches are altered */
    uint32_t rounds; /* at most. The scales alone need several times as many */
} setting;

static const setting settings[] = {
    { "method=acold", P2P_F64, FREE, .spread = 1, .steepest = 1e4, .forges = NO_FORGERY, .rounds = 300 },
    { "method=acold", P2P_F64, FREE, .spread = 1e4, .steepest = 1e4, .forges = NO_FORGERY, .rounds = 400 },
    { "method=acold", P2P_F32, FREE, .spread = 1, .steepest = 1e3, .forges = NO_FORGERY, .rounds = 300 },
    { "method=acold", P2P_F64, BOUNDS, .spread = 1, .steepest = 1e4, .forges = NO_FORGERY, .rounds = 300 },
    { "method=acold", P2P_F64, ONE_NORM, .spread = 1, .steepest = 1e4, .forges = NO_FORGERY, .rounds = 300 },
    { "method=cold", P2P_F64, ONE_NORM, .spread = 1, .steepest = 1e4, .forges = NO_FORGERY, .rounds = 300 },
    { "method=dyna-cold", P2P_F64, BOUNDS, .spread = 1e4, .steepest = 1e4, .forges = NO_FORGERY, .rounds = 1000 },
    { "method=acold", P2P_F64, FREE, .spread = 1, .steepest = 1e4, .forges = P2PI_WAVE_GRADIENTS, .rounds = 1000 },
    { "method=acold", P2P_F64, BOUNDS, .spread = 1, .steepest = 1e4, .forges = P2PI_WAVE_PRECOND, .rounds = 1000 },
};

static const setting *now;
static struct {
    double unit[DIM], solution[DIM], normal[DIM]; /* normal: the gradient at the solution */
    double direction[STEEP][DIM];
} plant;
static struct {
    size_t sketches[P2PI_WAVE_REPAIR + 1];
    double x[NODES][DIM];
    size_t ended;
    uint32_t rounds;
} seen;

/* With a set, each third entry of the solution is held at 0. */
static void
plant_solution(void)
{
    for (size_t k = 0; k < DIM; k++) {
        const bool is_held = now->set != FREE && k % 3 == 0;
        const double value = (1.5 + cos((double)k)) * (now->set != BOUNDS && k % 2 == 0 ? -1 : 1);

        plant.unit[k] = pow(now->spread, sin(3.0 * (double)k));
        plant.solution[k] = is_held ? 0 : value;
        plant.normal[k] = is_held ? PENALTY / 2 : 0;
        if (now->set == ONE_NORM && !is_held)
            plant.normal[k] = -copysign(PENALTY, value);
        for (size_t j = 0; j < STEEP; j++)
            plant.direction[j][k] = sqrt(2.0 / DIM) * cos((double)((j + 1) * k * k));
    }
}

/* The nodes have different curvatures, and linear terms that cancel. */
static p2p_status
gradient(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    const double side = (double)(size_t)user - 1;
    double error[DIM], sum[DIM];

    (void)idx, (void)count;
    for (size_t k = 0; k < DIM; k++) {
        error[k] = p2p_vec_get(x, k) / plant.unit[k] - plant.solution[k];
        sum[k] = error[k] + plant.normal[k] + side;
    }
    for (size_t j = 0; j < STEEP; j++) {
        const p2p_view direction = { plant.direction[j], DIM, P2P_F64 };
        const double curvature = now->steepest * (1 + side / 2) / exp2((double)j);

        p2p_vec_axpy((p2p_vec){ sum, DIM, P2P_F64 },
                     curvature * p2p_vec_dot(direction, (p2p_view){ error, DIM, P2P_F64 }), direction);
    }
    for (size_t k = 0; k < DIM; k++)
        p2p_vec_set(g, k, sum[k] / plant.unit[k]);
    return P2P_OK;
}

static p2p_status
correlated(void *user, size_t rank, p2p_problem **out)
{
    static const p2p_layer layer = { .name = "x", .rows = DIM, .cols = 1, .offset = 0, .flags = 0 };
    static const char *const sets[] = { NULL, "box:lo=0,hi=1e9", "l1:lambda=0.5" };
    const p2p_problem_definition table = {
        .size = sizeof table, .layers = &layer, .layer_count = 1, .gradient = gradient, .set = sets[now->set]
    };

    (void)user;
    return p2p_problem_new_custom(out, &table, (void *)rank, now->type);
}

/* The first forgeries hit the fields before the columns, and the later ones a column. */
static void
watch_check(uint8_t *payload, size_t len)
{
    p2pi_check_message m;

    ck_assert_uint_gt(p2pi_check_message_read(payload, len, &m), 0);
    if (m.sketch_bytes == 0)
        return;
    const size_t before = seen.sketches[m.wave]++;

    if ((int)m.wave == now->forges && before < 4)
        payload[len - m.sketch_bytes + (before < 2 ? 3 : m.sketch_bytes / 2)] ^= 0x55;
}

static int
watch(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    (void)user, (void)from, (void)to, (void)delay;
    for (p2pi_reader r = p2pi_reader_of(packet->bytes, packet->len); p2pi_reader_left(&r) > 0;) {
        const p2pi_bundled message = p2pi_bundle_next(&r);
        uint8_t *end = packet->bytes + (message.bytes - packet->bytes) + message.len;
        p2pi_header h;

        ck_ok(p2pi_any_header_read(&h, message.bytes, message.len));
        if (h.kind == P2PI_CHECK)
            watch_check(end - h.payload, h.payload);
    }
    return 1;
}

static void
note_end(void *user, const p2p_report *report)
{
    (void)user;
    if (report->end != P2P_END_TOLERANCE)
        return;
    p2p_vec_convert((p2p_vec){ seen.x[report->rank], DIM, P2P_F64 }, report->x);
    seen.rounds = report->round;
    seen.ended++;
}

static void
run_swarm(void)
{
    const char *type = now->type == P2P_F32 ? "dtype=f32" : "dtype=f64";
    p2p_swarm *s = swarm_of(
        NODES, (const char *const[]){ "topology=path", "tolerance=auto", "rounds=3000", now->method, type, NULL });
    const p2p_node_config config = { .size = sizeof config, .swarm = s, .on_report = note_end };
    p2pi_sim_run *run;

    memset(&seen, 0, sizeof seen);
    ck_ok(p2pi_sim_run_new(&run, &config, &(p2p_sim_links){ .latency = 0.001 }, correlated, NULL));
    p2pi_sim_set_fate(p2pi_sim_run_network(run), watch, NULL);
    while (p2pi_sim_run_step(run))
        continue;
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&s);
}

/*
 * The quadratic has six steep directions that no diagonal scaling can remove. The limits on the rounds are empirical:
 * the runs take 110 to 170 where 300 are allowed, and 230 to 420 where 1000 are. With unequal units, the search for a
 * valley at the end makes that 315.
 */
START_TEST(steep_directions_cost_few_rounds)
{
    now = &settings[_i];
    plant_solution();
    run_swarm();

    ck_assert_uint_eq(seen.ended, NODES);
    ck_assert_uint_le(seen.rounds, now->rounds);
    ck_assert_uint_gt(seen.sketches[P2PI_WAVE_PRECOND], 0);
    for (size_t rank = 1; rank < NODES; rank++)
        ck_assert_mem_eq(seen.x[rank], seen.x[0], sizeof seen.x[0]);
    for (size_t k = 0; k < DIM; k++)
        ck_assert_double_eq_tol(seen.x[0][k] / plant.unit[k], plant.solution[k], now->type == P2P_F32 ? 1e-2 : 1e-5);
}
END_TEST

Suite *
sketches_suite(void)
{
    Suite *suite = suite_create("sketches");
    TCase *tc = tcase_create("sketches");

    tcase_set_timeout(tc, 60);
    tcase_add_loop_test(tc, steep_directions_cost_few_rounds, 0, sizeof settings / sizeof *settings);
    suite_add_tcase(suite, tc);
    return suite;
}
