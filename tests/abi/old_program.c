/*
 * A program that is compiled with the recorded headers, and runs with the newest library. It uses the plug-in of its
 * argument. Each struct lies before a page without access, so the program crashes if the library goes beyond its size.
 */
#include <err.h>
#include <math.h>
#include <p2popt/extension.h>
#include <p2popt/tables.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

enum { NODES = 3 };

#define NEW(type) ((type *)new_struct(sizeof(type)))
#define CHECK(call) ((call) == P2P_OK ? (void)0 : errx(1, "%s: %s", #call, p2p_last_error()))

static void *
new_struct(size_t size)
{
    const size_t page = (size_t)sysconf(_SC_PAGESIZE);
    char *pages = mmap(NULL, 2 * page, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

    if (pages == MAP_FAILED || mprotect(pages + page, page, PROT_NONE) != 0)
        err(1, "mmap");
    return memcpy(pages + page - size, &size, sizeof size);
}

static p2p_status
gradient(void *user, size_t rank, const double *x, double *g)
{
    (void)user;
    g[0] = x[0] - (double)rank;
    return P2P_OK;
}

static void
solve_with(const char *settings)
{
    p2p_solve_config *problem = NEW(p2p_solve_config);
    p2p_verdict *verdict = NEW(p2p_verdict);
    double x = 0;

    problem->diagnostics = NEW(p2p_diagnostics);
    problem->dim = 1;
    problem->gradient = gradient;
    problem->settings = settings;
    CHECK(p2p_solve_in_process(problem, NODES, &x, verdict));
    printf("%s: %.4f, %zu sites, %s\n", settings, x, verdict->nodes, verdict->message);
}

static void
on_report(void *user, const p2p_report *report)
{
    (void)user;
    if (report->end != P2P_END_NONE)
        printf("report: %zu entries, %zu missing, %s\n", report->x.dim, report->missing_count,
               p2p_outcome_name(report->verdict->outcome));
}

static void
drive_node(void)
{
    p2p_node_config *config = NEW(p2p_node_config);
    p2p_event *event = NEW(p2p_event);
    p2p_health *health = NEW(p2p_health);
    p2p_verdict *verdict = NEW(p2p_verdict);
    p2p_node *node;

    config->data = NEW(p2p_data_config);
    config->on_report = on_report;
    CHECK(p2p_swarm_new(&config->swarm));
    CHECK(p2p_swarm_set(config->swarm, "security", "none"));
    CHECK(p2p_swarm_set(config->swarm, "problem", "quadratic:dim=5"));
    CHECK(p2p_swarm_add(config->swarm, "ipc://node", NULL));
    CHECK(p2p_node_new(&node, config));
    CHECK(p2p_node_step(node, event));
    CHECK(p2p_node_run(node));
    CHECK(p2p_node_health(node, health, NEW(p2p_statistics), NULL, 0));
    CHECK(p2p_node_verdict(node, verdict));
    CHECK(p2p_node_diagnostics(node, NEW(p2p_diagnostics)));
    printf("node: %zu neighbours, %s\n", health->neighbours, p2p_outcome_name(verdict->outcome));
    p2p_node_destroy(&node);
    p2p_swarm_destroy(&config->swarm);
}

int
main(int argc, char **argv)
{
    CHECK(p2p_plugin_load(argv[argc - 1], NULL));
    solve_with("tolerance=1e-9");
    solve_with("method=dqsgd:step=0.5 compressor=my-doubles aggregator=my-mean topology=complete rounds=60 "
               "tolerance=0");
    drive_node();
    return 0;
}
