/*
 * One simulated run with a fault, for sgd.py. The tool cannot choose the round in which a node returns.
 *
 * Usage: faulty_run NODES KILL RETURN LOSS SLOW [KEY VALUE]...
 *
 * The last node is killed in round KILL, and restarts without a checkpoint in round RETURN; 0 means never. It computes
 * SLOW times as long as the others. LOSS is the share of lost messages. The keys are those of the swarm description.
 * Near the end of a run, the others pause for the absent node and would reach round RETURN only after return-timeout,
 * so the node restarts after ABSENCE_SECONDS_MAX at the latest.
 * The output has the number of sites that the result of node 0 lacks, and then the entries of its model.
 */
#include "../harness/bench.h"
#include "core/sim/sim_run.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

enum { NODES = 1, KILL, RETURN, LOSS, SLOW, KEYS }; /* places of the arguments */

enum { ABSENCE_SECONDS_MAX = 60 }; /* simulated; well below the default return-timeout */

static void
on_report(void *user, const p2p_report *report)
{
    (void)user;
    if (report->rank != 0 || report->end == P2P_END_NONE)
        return;
    printf("%zu\n", report->verdict->missing);
    for (size_t k = 0; k < report->x.dim; k++)
        printf("%.17g\n", p2p_vec_get(report->x, k));
}

static void
run_to(p2pi_sim_run *run, uint32_t round, double seconds_max)
{
    const double deadline = p2pi_sim_now(p2pi_sim_run_network(run)) + seconds_max;

    while (p2pi_machine_look(p2pi_sim_run_machine(run, 0)).round < round &&
           p2pi_sim_now(p2pi_sim_run_network(run)) < deadline && p2pi_sim_run_step(run))
        continue;
}

static void
run_with_faults(const p2p_node_config *config, char **argv)
{
    const p2p_sim_links links = {
        .latency = 0.01, .compute = 0.02, .loss = atof(argv[LOSS]), .slow = atof(argv[SLOW])
    };
    const size_t last = p2p_swarm_size(config->swarm) - 1;
    p2pi_sim_run *run;

    bench_must(p2pi_sim_run_new(&run, config, &links, NULL, NULL), "faulty_run");
    if (atoi(argv[KILL]) > 0) {
        run_to(run, (uint32_t)atoi(argv[KILL]), INFINITY);
        p2pi_sim_run_kill(run, last);
    }
    if (atoi(argv[RETURN]) > 0) {
        run_to(run, (uint32_t)atoi(argv[RETURN]), ABSENCE_SECONDS_MAX);
        bench_must(p2pi_sim_run_revive(run, last), "faulty_run");
    }
    run_to(run, UINT32_MAX, INFINITY);
    p2pi_sim_run_destroy(&run);
}

int
main(int argc, char **argv)
{
    p2p_node_config config = { .size = sizeof config, .on_report = on_report };

    if (argc < KEYS || (argc - KEYS) % 2 != 0)
        bench_fail("faulty_run", "usage: faulty_run NODES KILL RETURN LOSS SLOW [KEY VALUE]...");
    bench_must(p2p_swarm_new(&config.swarm), "faulty_run");
    for (int i = KEYS; i < argc; i += 2)
        bench_must(p2p_swarm_set(config.swarm, argv[i], argv[i + 1]), "faulty_run");
    for (int i = 0; i < atoi(argv[NODES]); i++)
        bench_must(p2p_swarm_add(config.swarm, NULL, NULL), "faulty_run");
    run_with_faults(&config, argv);
    p2p_swarm_destroy(&config.swarm);
    return 0;
}
