/*
 * Runs quadratic programs with local variables on the simulated network, for python/tests/test_local_swarms.py.
 *
 *     quadratic_swarm FAULTS CUT [KEY VALUE]... <PROBLEMS
 *
 * FAULTS is the number of random faults. CUT is "U V FROM UNTIL": the link between U and V loses all messages in these
 * rounds. With V = U, the node is
 * killed and starts again without its state. Each report gives a line with rank, round, end, absent neighbours and x.
 * PROBLEMS begins with two factors of x and of the cost, which give the units that the library sees.
 */
#include "quadratic_program.h"

#include "core/sim/sim_run.h"

#include <p2popt.h>
#include <stdio.h>
#include <stdlib.h>

enum { NODES_MAX = 25 };

static struct {
    quadratic_program program;
    p2p_coupled_definition table;
    p2p_consensus_constraint copies[PROGRAM_DIM];
    double share[PROGRAM_DIM];
    unsigned round;
} nodes[NODES_MAX];

static struct {
    unsigned u, v, from, until;
} cut;

static double length, money;

static double
number(void)
{
    double value;

    if (scanf("%lf", &value) != 1)
        exit(2);
    return value;
}

static size_t
count(size_t most)
{
    const double value = number();

    if (value > (double)most)
        exit(2);
    return (size_t)value;
}

static void
read_numbers(double *to, size_t n)
{
    for (size_t k = 0; k < n; k++)
        to[k] = number();
}

static p2p_status
solve_in_units(void *user, const double *w, const double *t, double *x)
{
    const size_t dim = ((const quadratic_program *)user)->dim;
    double weights[PROGRAM_DIM], targets[PROGRAM_DIM];
    p2p_status st;

    for (size_t k = 0; k < dim; k++) {
        weights[k] = w[k] * length * length / money;
        targets[k] = t[k] / length;
        x[k] /= length;
    }
    st = quadratic_program_solve(user, weights, targets, x);
    p2p_vec_scale((p2p_vec){ x, dim, P2P_F64 }, length);
    return st;
}

static void
read_node(size_t rank)
{
    quadratic_program *f = &nodes[rank].program;
    p2p_coupled_definition *table = &nodes[rank].table;
    size_t *const sizes[] = { &table->dim,          &table->budgets, &table->equalities,
                              &table->shared_count, &table->width,   &table->copy_count };

    *table = (p2p_coupled_definition){ .size = sizeof *table,
                                       .budget_shares = nodes[rank].share,
                                       .copies = nodes[rank].copies,
                                       .solve = solve_in_units };
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++)
        *sizes[i] = count(PROGRAM_DIM);
    f->dim = table->dim;
    f->rows = count(PROGRAM_ROWS);
    for (p2p_consensus_constraint *c = nodes[rank].copies; c < nodes[rank].copies + table->copy_count; c++) {
        c->entry = count(PROGRAM_DIM);
        c->node = count(NODES_MAX);
        c->source = count(PROGRAM_DIM);
    }
    read_numbers(nodes[rank].share, table->budgets);
    p2p_vec_scale((p2p_vec){ nodes[rank].share, table->budgets, P2P_F64 }, length);
    for (size_t i = 0; i < f->dim; i++)
        read_numbers(f->H[i], f->dim);
    read_numbers(f->c, f->dim);
    for (size_t r = 0; r < f->rows; r++)
        read_numbers(f->G[r], f->dim);
    read_numbers(f->h, f->rows);
}

static p2p_status
problem_of(void *user, size_t rank, p2p_problem **out)
{
    (void)user;
    return p2p_problem_new_coupled(out, &nodes[rank].table, &nodes[rank].program);
}

static void
report(void *user, const p2p_report *r)
{
    (void)user;
    nodes[r->rank].round = r->round;
    printf("%zu %u %d %zu", r->rank, (unsigned)r->round, (int)r->end, r->absent);
    for (size_t k = 0; k < r->x.dim; k++)
        printf(" %.12g", p2p_vec_get(r->x, k) / length);
    putchar('\n');
}

static void
log_line(void *user, p2p_log_level level, size_t rank, const char *line)
{
    (void)user;
    if (level <= 1)
        fprintf(stderr, "node %zu: %s\n", rank, line);
}

/* A node that is cut off does no rounds, so the fastest node gives the time. */
static int
is_cut(void)
{
    unsigned round = 0;

    for (size_t i = 0; i < NODES_MAX; i++)
        round = nodes[i].round > round ? nodes[i].round : round;
    return round >= cut.from && round < cut.until;
}

static int
fate(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    (void)user, (void)packet, (void)delay;
    return !(((from == cut.u && to == cut.v) || (from == cut.v && to == cut.u)) && is_cut());
}

static p2p_status
run_swarm(const p2p_node_config *config, int64_t faults)
{
    const p2p_sim_links links = {
        .size = sizeof links, .latency = 0.01, .churn = faults, .churn_every = 0.5, .churn_for = 0.5
    };
    p2pi_sim_run *run = NULL;
    p2p_status st = p2pi_sim_run_new(&run, config, &links, problem_of, NULL);

    if (st == P2P_OK)
        p2pi_sim_set_fate(p2pi_sim_run_network(run), fate, NULL);
    while (st == P2P_OK && p2pi_sim_run_step(run)) {
        if (cut.u != cut.v || is_cut() != (p2pi_sim_run_machine(run, cut.u) != NULL) || cut.until == 0)
            continue;
        if (is_cut())
            p2pi_sim_run_kill(run, cut.u);
        else
            st = p2pi_sim_run_revive(run, cut.u);
    }
    if (st == P2P_OK)
        st = p2pi_sim_run_status(run);
    p2pi_sim_run_destroy(&run);
    return st;
}

int
main(int argc, char **argv)
{
    p2p_node_config config = { .size = sizeof config, .on_report = report, .on_log = log_line };
    p2p_status st;

    if (argc < 3 || sscanf(argv[2], "%u %u %u %u", &cut.u, &cut.v, &cut.from, &cut.until) != 4)
        return 2;
    length = number();
    money = number();
    st = p2p_swarm_new(&config.swarm);
    for (int i = 3; i + 1 < argc && st == P2P_OK; i += 2)
        st = p2p_swarm_set(config.swarm, argv[i], argv[i + 1]);
    for (size_t rank = 0, size = count(NODES_MAX); rank < size && st == P2P_OK; rank++) {
        read_node(rank);
        st = p2p_swarm_add(config.swarm, NULL, NULL);
    }
    if (st == P2P_OK)
        st = run_swarm(&config, atoi(argv[1]));
    if (st != P2P_OK)
        fprintf(stderr, "error: %s\n", p2p_last_error());
    p2p_swarm_destroy(&config.swarm);
    return st != P2P_OK;
}
