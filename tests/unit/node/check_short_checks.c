/* The checks of a large problem send differences (check_rounding.c, delta_coding.c). */
#include "core/compress/coding/difference_code.h"
#include "core/node/checks/common/check_message.h"
#include "core/wire/bundle.h"
#include "core/wire/short_header.h"
#include "swarms.h"

#include <float.h>
#include <math.h>

enum { DIM = 600, NODES = 4, EVERY_MESSAGE_ARRIVES = -1 };

/* ---- the code */

/*
 * A vector is rounded to `bits` bits relative to 3 * point, and a few entries are replaced by extreme values. The
 * code must be lossless. The limit of 6 further bits per entry is empirical; it needs about 4.
 */
START_TEST(the_code_keeps_each_bit)
{
    const p2p_dtype type = _i % 2 == 0 ? P2P_F64 : P2P_F32;
    const unsigned bits = (unsigned[]){ 1, 12, 53 }[_i / 2];
    const double odd[] = { 0, -0.0, INFINITY, DBL_MAX, DBL_TRUE_MIN, -1e-300, 1e30 };
    static double memory[3][DIM];
    static uint8_t code[12 * DIM];
    const p2p_vec x = { memory[0], DIM, type }, point = { memory[1], DIM, type }, copy = { memory[2], DIM, type };
    const p2pi_difference_reference from = { p2p_view_of(point), 3 };

    for (size_t k = 0; k < DIM; k++) {
        p2p_vec_set(point, k, cos((double)k));
        p2p_vec_set(x, k, p2pi_difference_round(3 * cos((double)k) + sin(7.0 * (double)k) / 16, from, k, bits));
    }
    for (size_t k = 0; k < sizeof odd / sizeof *odd; k++)
        p2p_vec_set(x, 50 * k, odd[k]);
    const uint8_t *end = p2pi_difference_write(p2p_view_of(x), from, bits, code, code + sizeof code);

    ck_assert_ptr_nonnull(end);
    ck_assert_int_le(8 * (end - code), DIM * (bits + 6));
    ck_assert_ptr_eq(p2pi_difference_read(code, end, from, copy), end);
    ck_assert_mem_eq(copy.data, x.data, DIM * p2p_dtype_size(type));
    for (const uint8_t *cut = code; cut < end; cut += 7)
        ck_assert_ptr_null(p2pi_difference_read(code, cut, from, copy));
    ck_assert_ptr_null(p2pi_difference_write(p2p_view_of(x), from, bits, code, end - 1));
    for (size_t at = 0; at < 200; at++) { /* a forged code must stay within its bytes */
        code[at] ^= (uint8_t)(1 + 37 * at);
        const uint8_t *next = p2pi_difference_read(code, end, from, copy);

        ck_assert(next == NULL || next <= end);
    }
}
END_TEST

/* ---- swarms. f_i is a chain of springs, whose entries have units from 1/spread to spread */

typedef struct {
    const char *method;
    p2p_dtype type;
    double spread;
    double smoothness; /* if 0, the nodes estimate it and use restart cycles */
    int spoils;        /* the wave whose second difference names a wrong point */
} setting;

static const setting settings[] = {
    { "method=acold", P2P_F64, .spread = 1, .spoils = EVERY_MESSAGE_ARRIVES },
    { "method=acold", P2P_F64, .spread = 1e6, .spoils = EVERY_MESSAGE_ARRIVES },
    { "method=cold", P2P_F64, .spread = 1, .smoothness = 4.25, .spoils = EVERY_MESSAGE_ARRIVES },
    { "method=acold", P2P_F32, .spread = 1, .spoils = EVERY_MESSAGE_ARRIVES },
    { "method=acold", P2P_F64, .spread = 1, .spoils = P2PI_WAVE_ITERATES },
    { "method=acold", P2P_F64, .spread = 1, .spoils = P2PI_WAVE_POINT },
    { "method=acold", P2P_F64, .spread = 1, .spoils = P2PI_WAVE_PRECOND },
};

static const setting *now;
static struct {
    size_t messages[P2PI_WAVE_REPAIR + 1], bytes[P2PI_WAVE_REPAIR + 1], differences[P2PI_WAVE_REPAIR + 1];
    double x[NODES][DIM];
    size_t converged;
} seen;

static double
unit_of(size_t k)
{
    return pow(now->spread, sin(3.0 * (double)k));
}

/* The terms of the nodes cancel, so the solution is cos(k) in these units. */
static double
error_at(p2p_view x, size_t k)
{
    return k < DIM ? p2p_vec_get(x, k) / unit_of(k) - cos((double)k) : 0;
}

static p2p_status
gradient(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    const double pull = (size_t)user % 2 == 0 ? 1 : -1;

    (void)idx, (void)count;
    for (size_t k = 0; k < DIM; k++)
        p2p_vec_set(g, k, (2.25 * error_at(x, k) - error_at(x, k - 1) - error_at(x, k + 1) + pull) / unit_of(k));
    return P2P_OK;
}

static p2p_status
chain(void *user, size_t rank, p2p_problem **out)
{
    static const p2p_layer layer = { .name = "x", .rows = DIM, .cols = 1, .offset = 0, .flags = 0 };
    const p2p_problem_definition table = {
        .size = sizeof table, .layers = &layer, .layer_count = 1, .gradient = gradient, .smoothness = now->smoothness
    };

    (void)user;
    return p2p_problem_new_custom(out, &table, (void *)rank, now->type);
}

static void
watch_check(uint8_t *payload, size_t len)
{
    p2pi_check_message m;

    ck_assert_uint_gt(p2pi_check_message_read(payload, len, &m), 0);
    if (!(m.flags & P2PI_IS_NEWTON)) { /* the probes of the final tests need all their digits */
        seen.messages[m.wave]++;
        seen.bytes[m.wave] += len;
    }
    seen.differences[m.wave] += m.reference != 0;
    if (m.reference != 0 && (int)m.wave == now->spoils && seen.differences[m.wave] == 2) {
        m.reference ^= 2;
        p2pi_check_message_write(payload, &m);
    }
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
    if (report->end == P2P_END_TOLERANCE) {
        p2p_vec_convert((p2p_vec){ seen.x[report->rank], DIM, P2P_F64 }, report->x);
        seen.converged++;
    }
}

static double
bytes_of_entry(int wave)
{
    return (double)seen.bytes[wave] / (double)seen.messages[wave] / DIM;
}

/*
 * An entry would take 16 bytes as doubles, up and down the tree, and takes 3.4 to 4.7 as differences. After a message
 * that names a wrong point, the nodes must return to differences.
 */
START_TEST(all_nodes_get_one_point_from_short_differences)
{
    now = &settings[_i];
    const char *type = now->type == P2P_F32 ? "dtype=f32" : "dtype=f64";
    p2p_swarm *s = swarm_of(
        NODES, (const char *const[]){ "topology=ring", "tolerance=auto", "rounds=2000", now->method, type, NULL });
    const p2p_node_config config = { .size = sizeof config, .swarm = s, .on_report = note_end };
    p2pi_sim_run *run;

    memset(&seen, 0, sizeof seen);
    ck_ok(p2pi_sim_run_new(&run, &config, &(p2p_sim_links){ .latency = 0.001 }, chain, NULL));
    p2pi_sim_set_fate(p2pi_sim_run_network(run), watch, NULL);
    while (p2pi_sim_run_step(run))
        continue;
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&s);

    ck_assert_uint_eq(seen.converged, NODES);
    for (size_t rank = 1; rank < NODES; rank++)
        ck_assert_mem_eq(seen.x[rank], seen.x[0], sizeof seen.x[0]);
    for (size_t k = 0; k < DIM; k++)
        ck_assert_double_eq_tol(error_at((p2p_view){ seen.x[0], DIM, P2P_F64 }, k), 0,
                                now->type == P2P_F32 ? 1e-3 : 1e-6);
    if (now->spoils == EVERY_MESSAGE_ARRIVES)
        ck_assert_double_le(bytes_of_entry(P2PI_WAVE_ITERATES) + bytes_of_entry(P2PI_WAVE_POINT), 6);
    else
        ck_assert_uint_gt(seen.differences[now->spoils], 2);
}
END_TEST

Suite *
short_checks_suite(void)
{
    Suite *suite = suite_create("short_checks");
    TCase *tc = tcase_create("short_checks");

    tcase_set_timeout(tc, 60);
    tcase_add_loop_test(tc, the_code_keeps_each_bit, 0, 6);
    tcase_add_loop_test(tc, all_nodes_get_one_point_from_short_differences, 0, sizeof settings / sizeof *settings);
    suite_add_tcase(suite, tc);
    return suite;
}
