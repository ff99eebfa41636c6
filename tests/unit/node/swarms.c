#include "swarms.h"

#include "core/wire/bundle.h"
#include "core/wire/short_header.h"

#include <math.h>
#include <p2popt/internal/choice.h>
#include <stdio.h>
#include <stdlib.h>

p2p_swarm *
swarm_of(size_t n, const char *const *keys)
{
    p2p_swarm *s;

    ck_ok(p2p_swarm_new(&s));
    ck_ok(p2p_swarm_set(s, "search", "no")); /* it would take longer than most of these runs */
    for (; keys != NULL && *keys != NULL; keys++) {
        const char *equals = strchr(*keys, '=');
        char key[32];

        snprintf(key, sizeof key, "%.*s", (int)(equals - *keys), *keys);
        ck_ok(p2p_swarm_set(s, key, equals + 1));
    }
    /* A test that gives only `rounds` means exactly that many. */
    if (strtod(p2p_swarm_get(s, "rounds"), NULL) > 0 && !p2p_swarm_is_given(s, "tolerance"))
        ck_ok(p2p_swarm_set(s, "tolerance", "0"));
    if (strcmp(p2p_swarm_get(s, "topology"), "ring") == 0) /* the tests of failures expect it at any size */
        ck_ok(p2p_swarm_set(s, "topology", "ring"));
    for (size_t i = 0; i < n; i++)
        ck_ok(p2p_swarm_add(s, NULL, NULL));
    return s;
}

/* The a_i and c_i of quadratic_of(). The constants are arbitrary. */
static double
curvature(size_t rank)
{
    return 1 + 0.25 * (double)(rank % 4);
}

static double
centre(size_t rank, size_t i)
{
    return sin(1.7 * (double)rank + 0.9 * (double)i) + 0.1 * (double)rank;
}

void (*quadratic_delay)(void);

static p2p_status
gradient(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    size_t rank = (size_t)user;

    (void)idx;
    (void)count;
    if (quadratic_delay != NULL)
        quadratic_delay();
    for (size_t i = 0; i < x.dim; i++)
        p2p_vec_set(g, i, curvature(rank) * (p2p_vec_get(x, i) - centre(rank, i)));
    return P2P_OK;
}

p2p_status
quadratic_of(void *user, size_t rank, p2p_problem **out)
{
    static const p2p_layer layer = { .name = "x", .rows = SWARM_DIM, .cols = 1, .offset = 0, .flags = 0 };
    p2p_problem_definition table = {
        .size = sizeof table,
        .layers = &layer,
        .layer_count = 1,
        .gradient = gradient,
        .smoothness = curvature(rank),
        .strong_convexity = curvature(rank),
    };

    (void)user;
    return p2p_problem_new_custom(out, &table, (void *)rank, P2P_F64);
}

void
optimum_of(size_t n, const int *present, double x[SWARM_DIM])
{
    for (size_t i = 0; i < SWARM_DIM; i++) {
        double above = 0, below = 0;

        for (size_t r = 0; r < n; r++)
            if (present == NULL || present[r]) {
                above += curvature(r) * centre(r, i);
                below += curvature(r);
            }
        x[i] = above / below;
    }
}

double
spread_of(const outcome *o, size_t n)
{
    double most = 0;

    for (size_t i = 1; i < n; i++)
        for (size_t k = 0; k < SWARM_DIM; k++)
            most = fmax(most, fabs(o->x[i][k] - o->x[0][k]));
    return most;
}

double
distance_of(const outcome *o, size_t rank, size_t n, const int *present)
{
    double best[SWARM_DIM], worst = 0;

    optimum_of(n, present, best);
    for (size_t i = 0; i < SWARM_DIM; i++)
        worst = fmax(worst, fabs(o->x[rank][i] - best[i]));
    return worst;
}

double
excess_of(const outcome *o, size_t rank, size_t n)
{
    double best[SWARM_DIM], curved = 0, squares = 0;

    optimum_of(n, NULL, best);
    for (size_t i = 0; i < n; i++)
        curved += curvature(i);
    for (size_t i = 0; i < SWARM_DIM; i++)
        squares += (o->x[rank][i] - best[i]) * (o->x[rank][i] - best[i]);
    return curved / 2 * squares;
}

static void
on_report(void *user, const p2p_report *report)
{
    outcome *o = user;
    size_t rank = report->rank;

    o->reports++;
    if (report->end == P2P_END_NONE || rank >= SWARM_NODES_MAX)
        return;
    o->ended++;
    o->end[rank] = report->end;
    o->round[rank] = report->round;
    o->absent[rank] = report->absent;
    o->failed[rank] = o->unconfirmed[rank] = 0;
    for (size_t k = 0; k < report->absence_count; k++)
        o->failed[rank] |= report->absences[k].rank < SWARM_NODES_MAX ? 1u << report->absences[k].rank : 0;
    for (size_t k = 0; k < report->unconfirmed_count; k++)
        o->unconfirmed[rank] |= report->unconfirmed[k] < SWARM_NODES_MAX ? 1u << report->unconfirmed[k] : 0;
    o->bits[rank] = report->statistics->bits_sent;
    o->seconds[rank] = report->statistics->seconds;
    o->local_steps[rank] = report->statistics->local_steps;
    o->busy[rank] = report->statistics->busy;
    for (size_t i = 0; i < SWARM_DIM && i < report->x.dim; i++)
        o->x[rank][i] = p2p_vec_get(report->x, i);
}

static void
on_log(void *user, p2p_log_level level, size_t rank, const char *line)
{
    outcome *o = user;
    size_t used = strlen(o->log);

    snprintf(o->log + used, sizeof o->log - used, "%d node %zu: %s\n", level, rank, line);
}

/* Returns only the last 3000 bytes, because Check limits the length of a failure message. */
const char *
end_of_log(const outcome *o)
{
    size_t len = strlen(o->log);

    return len > 3000 ? o->log + len - 3000 : o->log;
}

p2p_node_config
config_of(p2p_swarm *swarm, outcome *out)
{
    p2p_node_config config = { .size = sizeof config, .swarm = swarm, .on_report = on_report, .on_log = on_log };

    memset(out, 0, sizeof *out);
    config.user = out;
    return config;
}

p2p_status
simulate(p2p_swarm *swarm, const p2p_sim_links *links, outcome *out)
{
    p2p_node_config config = config_of(swarm, out);
    p2p_sim_links sized = links != NULL ? *links : (p2p_sim_links){ 0 };

    sized.size = sizeof sized;
    return p2p_swarm_simulate(&config, &sized, quadratic_of, NULL);
}

void
slow_down_node(p2pi_sim_run *run, size_t rank, double factor)
{
    p2pi_sim_run_pace(run, rank, factor, 0);
}

int
carries(const p2pi_packet *packet, p2pi_kind kind)
{
    for (p2pi_reader r = p2pi_reader_of(packet->bytes, packet->len); p2pi_reader_left(&r) > 0;) {
        const p2pi_bundled message = p2pi_bundle_next(&r);
        p2pi_header h;

        if (p2pi_any_header_read(&h, message.bytes, message.len) == P2P_OK && h.kind == kind)
            return 1;
    }
    return 0;
}
