#include "stub_judge.h"

#include "core/node/protocol/components.h"
#include "core/wire/bundle.h"
#include "core/wire/short_header.h"

#include <math.h>

/* No test needs nearly as many. */
enum { SECONDS_MAX = 1000 };

struct stub_run stub;

typeof(p2pi_judge_first_delay) __wrap_p2pi_judge_first_delay;
typeof(p2pi_judge_try_hurry) __wrap_p2pi_judge_try_hurry;
typeof(p2pi_judge_iterates) __wrap_p2pi_judge_iterates;
typeof(p2pi_judge_gradients) __wrap_p2pi_judge_gradients;

/* ---- the judge */

static unsigned points_left;

double
__wrap_p2pi_judge_first_delay(p2pi_judge *self, const p2pi_check_facts *facts)
{
    (void)self, (void)facts;
    return STUB_DELAY;
}

bool
__wrap_p2pi_judge_try_hurry(p2pi_judge *self, const p2pi_check_facts *facts)
{
    (void)self, (void)facts;
    return false;
}

static p2pi_decision
evaluate_point(p2pi_judge *self)
{
    p2pi_terms_follow(self, &(p2pi_point_request){ 0 });
    return (p2pi_decision){ .action = P2PI_EVALUATE, .point = { stub.point, stub.plan.dim, P2P_F64 } };
}

p2p_status
__wrap_p2pi_judge_iterates(p2pi_judge *self, const p2pi_check_facts *facts, p2pi_decision *out)
{
    for (size_t k = 0; k < stub.plan.dim; k++)
        stub.point[k] = p2p_vec_get(p2pi_terms_vectors(self).sum, k) / (double)facts->contributors;
    stub.means++;
    points_left = stub.plan.further_points;
    *out = evaluate_point(self);
    return P2P_OK;
}

static void
note_sum(const p2pi_judge *self, const p2pi_check_facts *facts)
{
    const p2pi_check_vectors vectors = p2pi_terms_vectors(self);

    stub.sums++;
    stub.facts = *facts;
    stub.root = p2pi_sim_run_last(stub.run);
    stub.sites = (double)facts->contributors * p2p_vec_get(vectors.point, 0) - p2p_vec_get(vectors.sum, 0);
}

p2p_status
__wrap_p2pi_judge_gradients(p2pi_judge *self, const p2pi_check_facts *facts, p2pi_decision *out)
{
    note_sum(self, facts);
    if (points_left > 0) {
        points_left--;
        for (size_t k = 0; k < stub.plan.dim; k++)
            stub.point[k]++;
        *out = evaluate_point(self);
        return P2P_OK;
    }
    const bool is_last = ++stub.checks >= stub.plan.checks && facts->includes_enough;

    *out = (p2pi_decision){ .action = is_last ? P2PI_FINISH : P2PI_WAIT,
                            .result = { .timestamp = facts->timestamp,
                                        .point_digest = facts->point_digest,
                                        .bound = is_last ? 0 : 1,
                                        .nodes = (uint32_t)facts->contributors,
                                        .findings.measure = P2P_MEASURE_GRADIENT_NORM },
                            .delay = stub.plan.delay,
                            .has_new_precond = stub.plan.publishes };
    if (stub.plan.publishes)
        ck_assert(p2pi_judge_adopt_precond(self, facts, make_precond(facts->timestamp, stub.plan.factor).head));
    return P2P_OK;
}

p2pi_precond
make_precond(uint64_t timestamp, double factor)
{
    static double memory[STUB_DIM_MAX * STUB_DIM_MAX];
    const bool has_matrix = factor != 0;
    const p2pi_precond precond = p2pi_precond_in(memset(memory, 0, sizeof memory), stub.plan.dim, has_matrix);

    *precond.head =
        (p2pi_precond_head){ .step_limit = 1, .size = 1, .asks_hessian = has_matrix, .has_matrix = has_matrix };
    memcpy(precond.origin, stub.point, precond.dim * sizeof *stub.point);
    for (size_t i = 0; has_matrix && i < p2pi_triangle(precond.dim); i++)
        precond.factor[i] = factor;
    p2pi_precond_seal(&precond, timestamp, stub.facts.round);
    return precond;
}

/* ---- the swarm */

static p2p_status
gradient(void *user, p2p_view x, const size_t *samples, size_t count, p2p_vec g)
{
    (void)samples, (void)count;
    for (size_t k = 0; k < x.dim; k++)
        p2p_vec_set(g, k, p2p_vec_get(x, k) - ldexp(1, (int)(size_t)user));
    return P2P_OK;
}

static p2p_status
problem_of(void *user, size_t rank, p2p_problem **out)
{
    /* A large matrix is allowed only for a method that must measure its step size. */
    const double declared = stub.plan.factor != 0 ? 0 : 1;
    const p2p_layer layer = { .name = "x", .rows = stub.plan.dim, .cols = 1 };
    const p2p_problem_definition definition = { .size = sizeof definition,
                                                .layers = &layer,
                                                .layer_count = 1,
                                                .gradient = gradient,
                                                .smoothness = declared,
                                                .strong_convexity = declared };

    (void)user;
    return p2p_problem_new_custom(out, &definition, (void *)rank, P2P_F64);
}

static int
watch_packet(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    (void)user, (void)delay;
    for (p2pi_reader r = p2pi_reader_of(packet->bytes, packet->len); p2pi_reader_left(&r) > 0;) {
        const p2pi_bundled message = p2pi_bundle_next(&r);
        p2pi_check_message m;
        p2pi_header h;

        ck_ok(p2pi_any_header_read(&h, message.bytes, message.len));
        if (h.kind != P2PI_CHECK || !p2pi_check_message_read(message.bytes + message.len - h.payload, h.payload, &m))
            continue;
        if (m.wave == P2PI_WAVE_REPAIR)
            stub.epochs[from] = m.repair.epoch;
        if (m.wave == P2PI_WAVE_PRECOND) {
            stub.preconds[to]++;
            stub.precond_bytes = h.payload;
        }
    }
    return stub.cut != (1u << from | 1u << to);
}

void
stub_start(size_t nodes, const char *const *keys, stub_plan plan)
{
    memset(&stub, 0, sizeof stub);
    stub.plan = plan;
    stub.plan.dim = plan.dim > 0 ? plan.dim : SWARM_DIM;
    stub.plan.delay = plan.delay > 0 ? plan.delay : STUB_DELAY;
    stub.nodes = nodes;
    stub.swarm = swarm_of(nodes, keys);
    ck_ok(p2p_swarm_set(stub.swarm, "compressor", "identity"));
    ck_ok(p2p_swarm_set(stub.swarm, "tolerance", "1e-9"));
    const p2p_node_config config = config_of(stub.swarm, &stub.out);

    ck_ok(p2pi_sim_run_new(&stub.run, &config, &(p2p_sim_links){ .latency = 0.01 }, problem_of, NULL));
    p2pi_sim_set_fate(p2pi_sim_run_network(stub.run), watch_packet, NULL);
}

void
stub_tear_down(void)
{
    p2pi_sim_run_destroy(&stub.run);
    p2p_swarm_destroy(&stub.swarm);
}

bool
stub_step(void)
{
    return p2pi_sim_now(p2pi_sim_run_network(stub.run)) < SECONDS_MAX && p2pi_sim_run_step(stub.run);
}

void
run_rounds(uint32_t rounds)
{
    const uint32_t last = node_of(stub.nodes - 1)->round + rounds;

    run_until(node_of(stub.nodes - 1)->round >= last);
}

const p2pi_node_state *
node_of(size_t rank)
{
    return &p2pi_sim_run_machine(stub.run, rank)->node;
}

p2pi_checker *
checker_of(size_t rank)
{
    return p2pi_sim_run_machine(stub.run, rank)->periodic_checks;
}

const p2pi_precond *
precond_of(size_t rank)
{
    return p2pi_judge_stored_precond(p2pi_checker_judge(checker_of(rank)));
}

bool
shares_precond(size_t rank)
{
    const p2pi_precond_head *own = precond_of(rank)->head, *first = precond_of(0)->head;

    return own->cycle != 0 && own->cycle == first->cycle &&
           memcmp(own, first, p2pi_precond_length(stub.plan.dim, *first)) == 0;
}

p2pi_change
offer(size_t rank, p2pi_check_message m, const void *arrays, size_t bytes)
{
    p2pi_outbox *outbox = p2pi_sim_run_machine(stub.run, rank)->outbox;
    uint8_t start[P2PI_CHECK_MESSAGE_MAX];
    const size_t len = p2pi_check_message_write(start, &m);
    p2pi_node_message message = { .header =
                                      p2pi_outbox_header(outbox, P2PI_CHECK, node_of(rank)->round, len + bytes) };

    message.packet = p2pi_outbox_packet(outbox, &message.header, NULL);
    ck_assert_ptr_nonnull(message.packet);
    message.payload = memcpy(message.packet->bytes + P2PI_HEADER_BYTES, start, len);
    if (bytes > 0)
        memcpy(message.packet->bytes + P2PI_HEADER_BYTES + len, arrays, bytes);
    const p2pi_change change = p2pi_checker_take(checker_of(rank), &message);

    p2pi_packet_release(node_of(rank), &message.packet);
    return change;
}
