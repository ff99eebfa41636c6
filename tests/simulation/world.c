/* Builds the sites of a world. Their problems are diagonal quadratics, so the optimum has a closed form. */
#include "world.h"

#include <math.h>
#include <p2popt/coupled.h>
#include <p2popt/random.h>
#include <stdio.h>
#include <stdlib.h>

enum { CHECKPOINT_EVERY = 50 };

/* Each site then has its own x, and their sum must be 0. */
static int
is_local(const recipe *r)
{
    return strcmp(r->method, "admm") == 0;
}

/* The local step of ADMM: minimises f_i(x) + sum_k w_k (x_k - t_k)^2 / 2. */
static p2p_status
solve(void *user, const double *w, const double *t, double *x)
{
    const struct site_data *data = user;

    for (size_t k = 0; k < DIM; k++)
        x[k] = (data->curvature[k] * data->centre[k] + w[k] * t[k]) / (data->curvature[k] + w[k]);
    return P2P_OK;
}

static p2p_status
gradient(void *user, p2p_view x, const size_t *samples, size_t count, p2p_vec g)
{
    const struct site_data *data = user;

    (void)samples, (void)count;
    for (size_t k = 0; k < DIM; k++)
        p2p_vec_set(g, k, data->curvature[k] * (p2p_vec_get(x, k) - data->centre[k]));
    return P2P_OK;
}

hiding
world_hiding(uint64_t seed, const char *method)
{
    const int measures =
        strcmp(method, "cold") == 0 || strcmp(method, "acold") == 0 || strcmp(method, "dyna-cold") == 0;

    return measures ? (hiding)(seed % 3) : HIDES_NOTHING;
}

/* Ridge regression with one row for each entry. Its regulariser gives the curvature 1. */
static p2p_status
problem_of(void *user, size_t site, p2p_problem **out)
{
    struct site_data *data = &((world *)user)->data[site];
    double rows[DIM][DIM] = { { 0 } }, labels[DIM];
    const p2p_coupled_definition local = {
        .size = sizeof local, .dim = DIM, .budgets = DIM, .equalities = DIM, .solve = solve
    };
    const recipe *r = &((world *)user)->recipe;
    static const p2p_layer layer = { .name = "x", .rows = DIM, .cols = 1, .offset = 0, .flags = 0 };
    const p2p_problem_definition hidden = { .size = sizeof hidden,
                                            .layers = &layer,
                                            .layer_count = 1,
                                            .gradient = gradient,
                                            .smoothness = r->hides == HIDES_MU ? 2 : 0 };
    p2p_status st;

    if (is_local(r))
        return p2p_problem_new_coupled(out, &local, data);
    if (r->hides != HIDES_NOTHING)
        return p2p_problem_new_custom(out, &hidden, data, P2P_F64);
    for (size_t k = 0; k < DIM; k++) {
        rows[k][k] = sqrt(DIM * (data->curvature[k] - 1));
        labels[k] = DIM * data->curvature[k] * data->centre[k] / rows[k][k];
    }
    st = p2p_data_from_dense(&data->rows, DIM, DIM, (double *)rows, labels);
    return st == P2P_OK ? p2p_problem_new_builtin(out, "ridge:lambda=1", data->rows, P2P_F64, site, SITES, 1) : st;
}

/*
 * Entry k of the optimum, for curvatures a_i and centres c_i. A common x is sum(a_i c_i) / sum(a_i). Per-site
 * variables that sum to 0 are x_i = c_i - y / a_i, with the multiplier y = sum(c_i) / sum(1 / a_i).
 */
static void
find_optimum(world *self, size_t k)
{
    double moment = 0, weights = 0, centres = 0, slopes = 0;

    for (const struct site_data *data = self->data; data < self->data + SITES; data++) {
        moment += data->curvature[k] * data->centre[k];
        weights += data->curvature[k];
        centres += data->centre[k];
        slopes += 1 / data->curvature[k];
    }
    for (struct site_data *data = self->data; data < self->data + SITES; data++)
        data->optimum[k] =
            is_local(&self->recipe) ? data->centre[k] - centres / slopes / data->curvature[k] : moment / weights;
}

/* A robust aggregator finds the exact optimum only if all honest sites have the same one. */
static void
draw_data(world *self)
{
    p2p_random random = p2p_random_open(self->recipe.seed, 0, 0, P2P_STREAM_DATA);

    for (size_t k = 0; k < DIM; k++) {
        for (struct site_data *data = self->data; data < self->data + SITES; data++) {
            double u[2];

            p2p_random_uniform(&random, 2, u);
            data->curvature[k] = 2 - u[0]; /* so mu = 1 and L = 2 are valid bounds */
            data->centre[k] = self->honest < SITES && data > self->data ? self->data->centre[k] : 4 * u[1];
        }
        find_optimum(self, k);
    }
}

static p2p_status
describe(world *self)
{
    const recipe *r = &self->recipe;
    char seed[24], timeout[24], most[24];
    const char *const keys[][2] = {
        { "method", r->method },
        { "compressor", r->compressor },
        { "topology", r->topology },
        { "seed", seed },
        { "rounds", "1000000" },
        { "tolerance", "0" },
        { "search", r->seed % 4 == 0 ? "yes" : "no" }, /* it costs more time than the rounds */
        { "round-timeout", timeout },
        { "max-round-timeout", most },
        { "connect-timeout", "1209600" }, /* 14 days */
        { "return-timeout",
          r->attack != NULL ? "7d" : "0" }, /* a robust site with too few vectors waits for the others */
    };
    p2p_status st = p2p_swarm_new(&self->swarm);

    snprintf(timeout, sizeof timeout, "%g", 2.5 * MINUTE / r->speedup);
    snprintf(most, sizeof most, "%g", 15 * MINUTE / r->speedup);
    snprintf(seed, sizeof seed, "%llu", (unsigned long long)r->seed);
    for (size_t i = 0; i < sizeof keys / sizeof *keys && st == P2P_OK; i++)
        st = p2p_swarm_set(self->swarm, keys[i][0], keys[i][1]);
    if (st == P2P_OK && r->attack != NULL)
        st = p2p_swarm_set(self->swarm, "aggregator", "trimmed-mean:f=1");
    for (const char *const *key = r->keys; key != NULL && *key != NULL && st == P2P_OK; key += 2)
        st = p2p_swarm_set(self->swarm, key[0], key[1]);
    for (size_t i = 0; i < SITES && st == P2P_OK; i++)
        st = p2p_swarm_add(self->swarm, NULL, NULL);
    return st;
}

static p2p_status
make_folder(world *self, p2p_node_config *config)
{
    config->checkpoint = self->folder;
    config->checkpoint_every = CHECKPOINT_EVERY;
    return scratch_folder_make(self->folder);
}

static void
on_report(void *user, const p2p_report *report)
{
    site_report *r = &((world *)user)->reports[report->rank];

    *r = (site_report){ .end = report->end, .round = report->round };
    for (size_t k = 0; k < DIM; k++)
        r->x[k] = p2p_vec_get(report->x, k);
    for (const p2p_absence *a = report->absences; a < report->absences + report->absence_count; a++) {
        const uint32_t changed = a->until != P2P_STILL_ABSENT ? a->until : a->from;
        const int is_recent = changed + LAST_ROUNDS >= report->round;

        r->absent |= 1u << a->rank;
        r->lacking |= (unsigned)(is_recent || a->until == P2P_STILL_ABSENT) << a->rank;
        r->is_unsettled |= is_recent;
    }
    for (size_t k = 0; k < report->unconfirmed_count; k++)
        r->unconfirmed |= 1u << report->unconfirmed[k];
}

p2p_status
world_open(world *self, const recipe *r, world_kind kind)
{
    const int ideal = kind == WORLD_IDEAL;
    const p2p_sim_links links = { .latency = ideal ? 1e-6 : 0.05, .compute = ideal ? 0 : MINUTE / r->speedup };
    p2p_node_config config = {
        .size = sizeof config, .on_report = on_report, .on_log = ideal ? NULL : r->on_log, .user = self
    };
    p2p_status st;

    *self = (world){ .recipe = *r, .honest = SITES - (r->attack != NULL) };
    draw_data(self);
    if ((st = describe(self)) != P2P_OK || (!ideal && r->keys == NULL && (st = make_folder(self, &config)) != P2P_OK))
        return st;
    config.swarm = self->swarm;
    if (r->attack != NULL && !ideal) {
        snprintf(self->attack, sizeof self->attack, "%s@%zu", r->attack, self->honest);
        self->details.byzantine = self->attack;
    }
    if ((st = p2pi_sim_run_new_detailed(&self->run, &config, &self->details, &links, problem_of, &self->stop)) ==
        P2P_OK)
        self->network = p2pi_sim_run_network(self->run);
    return st;
}

void
world_close(world *self)
{
    p2pi_sim_run_destroy(&self->run);
    for (size_t i = 0; i < SITES; i++)
        p2p_data_destroy(&self->data[i].rows);
    p2p_swarm_destroy(&self->swarm);
    scratch_folder_remove(self->folder);
}

double
world_now(const world *self)
{
    return self->network != NULL ? p2pi_sim_now(self->network) * self->recipe.speedup : 0;
}

double
world_error(const world *self)
{
    double error = 0;

    for (size_t i = 0; i < self->honest; i++) {
        const p2pi_machine *machine = p2pi_sim_run_machine(self->run, i);
        const p2p_view x = machine != NULL ? p2pi_machine_solution(machine) : (p2p_view){ 0 };

        for (size_t k = 0; k < DIM; k++) {
            const double distance = x.data != NULL ? fabs(p2p_vec_get(x, k) - self->data[i].optimum[k]) : NAN;

            error = isnan(distance) ? INFINITY : fmax(error, distance);
        }
    }
    return error;
}

double
world_gap(const world *self, const double *x)
{
    double gap = 0;

    for (const struct site_data *data = self->data; data < self->data + SITES; data++)
        for (size_t k = 0; k < DIM; k++)
            gap += data->curvature[k] * pow(x[k] - data->optimum[k], 2) / (2 * SITES);
    return gap;
}

void
world_print_log(void *user, p2p_log_level level, size_t site, const char *line)
{
    (void)level;
    printf("# %9.2f site %zu: %s\n", world_now(user), site, line);
}

uint32_t
world_round(const world *self, size_t site)
{
    const p2pi_machine *machine = p2pi_sim_run_machine(self->run, site);

    return machine != NULL ? p2pi_machine_look(machine).round : 0;
}
