#include "applications.h"

#include <p2popt/internal/choice.h>
#include <poll.h>
#include <unistd.h>

application apps[NODES];
p2p_swarm *swarm;

static const p2p_layer layers[LAYERS] = { { "a", 4, 2, 0, 0 },
                                          { "b", 2, 4, WIDTH, 0 },
                                          { "c", WIDTH, 1, 2 * WIDTH, 0 } };

p2p_status
gradient(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    application *self = user;

    (void)idx, (void)count;
    self->gradients++;
    for (size_t i = 0; i < x.dim; i++)
        p2p_vec_set(g, i,
                    (1 + (double)i / DIM) * (p2p_vec_get(x, i) - (double)(self->config.rank + i % 5) - self->shift));
    return P2P_OK;
}

void
compute(application *self)
{
    gradient(self, p2p_view_of(self->own.x), NULL, 0, (p2p_vec){ self->g, DIM, P2P_F64 });
}

double
error_of(const double *x)
{
    double worst = 0;

    for (size_t i = 0; i < DIM; i++) {
        const double error = fabs(x[i] - (double)(1 + i % 5) - apps[0].shift);

        worst = isnan(error) ? INFINITY : fmax(worst, error);
    }
    return worst;
}

static void
fill(application *p, size_t rank)
{
    *p = (application){ .config = { .size = sizeof p->config, .swarm = swarm, .rank = rank, .user = p },
                        .event.size = sizeof p->event };
    p->own = (p2p_loop_config){ .size = sizeof p->own,
                                .x = { p->x, DIM, P2P_F64 },
                                .g = { p->g, DIM, P2P_F64 },
                                .layers = layers,
                                .layer_count = LAYERS,
                                .smoothness = 2,
                                .strong_convexity = 1 };
    p->table = (p2p_problem_definition){ .size = sizeof p->table,
                                         .layers = layers,
                                         .layer_count = LAYERS,
                                         .gradient = gradient,
                                         .smoothness = 2,
                                         .strong_convexity = 1 };
}

void
describe(const char *const *settings)
{
    char endpoint[64];

    ck_ok(p2p_swarm_new(&swarm));
    ck_ok(p2p_swarm_set(swarm, "security", "none"));
    ck_ok(p2p_swarm_set(swarm, "round-timeout", "3600"));
    for (; *settings != NULL; settings += 2) {
        /* A test that fixes the rounds counts on all of them, unless it sets a tolerance too. */
        if (strcmp(settings[0], "rounds") == 0 && strcmp(settings[1], "unlimited") != 0 &&
            !p2p_swarm_is_given(swarm, "tolerance"))
            ck_ok(p2p_swarm_set(swarm, "tolerance", "0"));
        ck_ok(p2p_swarm_set(swarm, settings[0], settings[1]));
    }
    for (size_t i = 0; i < NODES; i++) {
        /* A failed test leaves its socket files behind, and another user could not replace them. */
        snprintf(endpoint, sizeof endpoint, "ipc:///tmp/p2popt-api-%d-%d-%zu", (int)getuid(), (int)getpid(), i);
        ck_ok(p2p_swarm_add(swarm, endpoint, NULL));
        fill(&apps[i], i);
    }
}

void
close_apps(void)
{
    for (size_t i = 0; i < NODES; i++) {
        p2p_node_destroy(&apps[i].node);
        p2p_problem_destroy(&apps[i].config.problem);
    }
    p2p_swarm_destroy(&swarm);
}

p2p_status
problem_of(void *user, size_t rank, p2p_problem **out)
{
    (void)user;
    return p2p_problem_new_custom(out, &apps[rank].table, &apps[rank], P2P_F64);
}

p2p_status
open_own(application *self)
{
    self->config.loop = &self->own;
    return p2p_node_new_detailed(&self->node, &self->config, &self->details);
}

p2p_status
open_callback(application *self)
{
    const p2p_status st = problem_of(NULL, self->config.rank, &self->config.problem);

    return st == P2P_OK ? p2p_node_new_detailed(&self->node, &self->config, &self->details) : st;
}

void
open_all(p2p_status (*open)(application *))
{
    for (size_t i = 0; i < NODES; i++)
        ck_ok(open(&apps[i]));
}

/* As in backpropagation, a layer is written just before its report. The node must not read g earlier, nor use x. */
static void
report_layers(application *self)
{
    double g[DIM];

    gradient(self, p2p_view_of(self->own.x), NULL, 0, (p2p_vec){ g, DIM, P2P_F64 });
    for (size_t i = 0; i < DIM; i++)
        self->x[i] = self->g[i] = NAN;
    for (size_t i = LAYERS; i-- > 0;) {
        memcpy(self->g + i * WIDTH, g + i * WIDTH, WIDTH * sizeof *g);
        ck_ok(p2p_node_submit_layer(self->node, i));
    }
}

void
run_until(uint32_t rounds)
{
    struct pollfd fds[NODES];
    nfds_t count;
    int wait;

    do {
        count = 0;
        wait = 10;
        for (application *p = apps; p < apps + NODES; p++) {
            if (p->node == NULL || p->event.kind == P2P_EVENT_END || p->event.round >= rounds)
                continue;
            ck_ok(p2p_node_step(p->node, &p->event));
            if (p->event.kind == P2P_EVENT_GRADIENT)
                report_layers(p);
            if (p->event.kind != P2P_EVENT_WAIT)
                wait = 0;
            fds[count++] = (struct pollfd){ .fd = p2p_node_fd(p->node), .events = POLLIN };
        }
    } while (count > 0 && poll(fds, count, wait) >= 0);
}
