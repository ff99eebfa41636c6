/* The method dgc, given the gradients of a file: the message of one node in every round, and what it keeps. */
#include "golden.h"
#include "golden_hex.h"
#include "lockstep.h"

#include "core/base/text.h"

#include <math.h>
#include <p2popt/internal/compressor_frames.h>
#include <stdio.h>
#include <string.h>

typedef struct {
    size_t nodes, dim, sender;
    double *gradient;
    uint8_t *sent; /* by the sender */
    size_t len;
} exchange;

static const char prefix[] = "method dgc:";

static int
dgc_accepts(const char *path, const json_t *file)
{
    const char *config = json_string_value(json_object_get(file, "config"));

    (void)path;
    return config != NULL && strncmp(config, prefix, strlen(prefix)) == 0;
}

/* The config has the form "method dgc: k=10%, momentum=0.9". An epoch is one round. */
static void
method_of(const json_t *file, char *spec, size_t cap)
{
    static const struct {
        const char *golden, *key;
    } options[] = { { " k=", "k" },          { " momentum=", "beta" }, { " clip=", "clip" },
                    { " masking=", "mask" }, { " warm=", "warm" },     { " nesterov=", "nesterov" } };
    const char *config = json_string_value(json_object_get(file, "config"));

    snprintf(spec, cap, "dgc:step=0.1,sampled=yes,%s", strstr(config, " warm=") != NULL ? "epoch=1" : "warm=0");
    for (size_t i = 0; i < sizeof options / sizeof *options; i++) {
        const char *value = strstr(config, options[i].golden);

        if (value == NULL)
            continue;
        value += strlen(options[i].golden);
        p2pi_text_append(spec, cap, ",%s=%.*s", options[i].key, (int)strcspn(value, ","), value);
    }
}

static p2p_status
grad(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    (void)x;
    (void)idx;
    (void)count;
    memcpy(g.data, ((exchange *)user)->gradient, g.dim * sizeof(double));
    return P2P_OK;
}

static p2p_status
keep_message(void *user, uint32_t round, size_t from, size_t to, p2pi_message *message)
{
    exchange *e = user;

    (void)round;
    (void)to;
    if (from == e->sender && message->len > 0) {
        e->sent = memcpy(golden_array(message->len, 1), message->bytes, message->len);
        e->len = message->len;
    }
    return P2P_OK;
}

/* The frame is one of the compressor dgc, the message its lean form. */
static int
is_sent(const exchange *e, const json_t *record)
{
    const p2p_vector_shape shape = { e->dim, P2P_F64, e->nodes };
    const p2p_message_context env = { .scale = 1 };
    const size_t cap = 256 + 32 * e->dim;
    uint8_t *frame = golden_array(cap, 1), *lean = golden_array(cap, 1);
    size_t len = golden_hex_read(json_string_value(json_object_get(record, "frame")), frame, cap), lean_len;
    p2p_compressor *c;
    int same;

    if (p2p_compressor_new(&c, "dgc:k=100%", &shape) != P2P_OK)
        return 0;
    same = p2p_compressor_unframe(c, &env, frame, len, lean, cap, &lean_len) == P2P_OK && lean_len == e->len &&
           memcmp(lean, e->sent, e->len) == 0;
    p2p_compressor_destroy(&c);
    return same;
}

static double
state_error(const p2pi_engine *engine, const char *name, const json_t *expected)
{
    const size_t dim = p2pi_engine_iterate(engine).dim;
    double *values = golden_vector(dim);

    if (golden_numbers(expected, dim, values) != dim)
        return INFINITY;
    return lockstep_state_named(engine, name) ? golden_error(dim, lockstep_state_named(engine, name), values)
                                              : INFINITY;
}

static p2p_status
run_rounds(lockstep *swarm, exchange *e, const json_t *file, const json_t *inputs, double *worst)
{
    const json_t *record;
    size_t round;

    json_array_foreach(json_object_get(file, "rounds"), round, record)
    {
        const json_t *state = json_object_get(record, "state");
        p2p_status st;

        if (golden_numbers(json_array_get(json_array_get(inputs, round), 0), e->dim, e->gradient) != e->dim)
            return p2p_fail(P2P_EINVAL, "no input of %zu entries", e->dim);
        if ((st = lockstep_round(swarm, (uint32_t)round)) != P2P_OK)
            return st;
        if (!is_sent(e, record))
            return p2p_fail(P2P_EINVAL, "round %zu: the message differs", round);
        *worst = fmax(*worst, state_error(swarm->engines[e->sender], "u", json_object_get(state, "u")));
        *worst = fmax(*worst, state_error(swarm->engines[e->sender], "e", json_object_get(state, "v")));
    }
    return P2P_OK;
}

static void
dgc_run(const char *path, const json_t *file)
{
    json_t *inputs = golden_beside(path, "seq-inputs.json");
    exchange e = { .nodes = (size_t)json_integer_value(json_object_get(file, "n")),
                   .dim = json_array_size(json_array_get(json_array_get(inputs, 0), 0)),
                   .sender = (size_t)json_integer_value(json_object_get(file, "node")) };
    const p2p_layer layer = { .name = "x", .rows = e.dim, .cols = 1, .offset = 0, .flags = 0 };
    const p2p_problem_definition table = {
        .size = sizeof table, .layers = &layer, .layer_count = 1, .gradient = grad
    };
    char name[256], method[256];
    p2pi_engine_config config = { .seed = (uint64_t)json_integer_value(json_object_get(file, "seed")),
                                  .method = method };
    p2p_problem **problems = golden_array(e.nodes, sizeof *problems);
    p2p_topology *star = NULL;
    lockstep swarm = { 0 };
    double worst = 0;
    p2p_status st = p2p_topology_new(&star, "star", NULL, e.nodes, 0);

    method_of(file, method, sizeof method);
    e.gradient = golden_vector(e.dim);
    if (e.sender >= e.nodes)
        st = p2p_fail(P2P_EINVAL, "%zu nodes, %zu entries, sender %zu", e.nodes, e.dim, e.sender);
    for (size_t i = 0; i < e.nodes && st == P2P_OK; i++)
        st = p2p_problem_new_custom(&problems[i], &table, &e, P2P_F64);
    config.topology = star;
    if (st == P2P_OK && (st = lockstep_new(&swarm, &config, problems, NULL)) == P2P_OK) {
        swarm.said = keep_message;
        swarm.user = &e;
        st = run_rounds(&swarm, &e, file, inputs, &worst);
    }
    golden_name(name, sizeof name, path, -1);
    golden_report(st == P2P_OK && worst <= 1e-12 ? GOLDEN_PASS : GOLDEN_FAIL, name, worst, "%s",
                  st == P2P_OK ? config.method : p2p_last_error());
    lockstep_clear(&swarm);
    for (size_t i = 0; i < e.nodes; i++)
        p2p_problem_destroy(&problems[i]);
    p2p_topology_destroy(&star);
    json_decref(inputs);
}

const golden_kind golden_dgc = { "dgc", dgc_accepts, dgc_run };
