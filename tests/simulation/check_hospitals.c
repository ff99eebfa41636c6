/*
 * Failures that networks of hospitals report, at their full length. tests/swarm/site_faults.sh has them in processes.
 *
 * Eight sites compute one gradient per virtual minute, with a round-timeout of 2.5 minutes. A fault's `sites` is a
 * bit mask, and so is total.absent[i], the sites that site i has reported as absent. If the recipe has an attack,
 * site 7 is the attacker, and the swarm uses a trimmed mean with f=1.
 */
#include "core/collective/route.h"
#include "core/engine/engine_state.h"
#include "core/node/protocol/components.h"
#include "episode.h"
#include "invariants.h"
#include "runner.h"

#include <stdio.h>

static char logs[SITES][1 << 18];

static void
keep(void *user, p2p_log_level level, size_t site, const char *line)
{
    const size_t used = strlen(logs[site]);

    (void)user, (void)level;
    /* A truncated log would hide the lines that a test requires or forbids. */
    if (used + strlen(line) + 1 >= sizeof logs[site])
        ck_abort_msg("the log of site %zu is longer than %zu bytes", site, sizeof logs[site]);
    snprintf(logs[site] + used, sizeof logs[site] - used, "%s\n", line);
}

enum { RING, STAR, COMPLETE, SWARMS };

/* A speedup divides all durations and timeouts by one factor, which only makes the simulation cheaper. */
static const recipe swarms[] = {
    { .seed = 1, .method = "cold", .compressor = "qinf:bits=2", .topology = "ring", .on_log = keep, .speedup = 1 },
    { .seed = 2, .method = "diana", .compressor = "qinf:bits=4", .topology = "star", .on_log = keep, .speedup = 20 },
    { .seed = 3,
      .method = "local-sgd",
      .compressor = "identity",
      .topology = "complete",
      .on_log = keep,
      .speedup = 10 },
};

static tally total;

/* Fails unless the invariants hold throughout, and the sites reconnect, converge and stop after the faults. */
static void
run(const recipe *r, const fault *faults, size_t count)
{
    memset(logs, 0, sizeof logs);
    if (episode_run(r, faults, count, &total) != P2P_OK)
        ck_abort_msg("%s\nsite 0:\n%.1500s\nsite 1:\n%.1500s", p2p_last_error(), logs[0], logs[1]);
}

#define ck_logged(site, text) ck_assert_msg(strstr(logs[site], text), "no \"%s\" in:\n%.2000s", text, logs[site])

/* Each fault hits site 0, which is the root of the star. */
static const struct {
    fault fault;
    int missing;    /* all other sites must report site 0 as lost */
    size_t witness; /* the site that must log the line */
    const char *line;
} scenarios[] = {
    { { .kind = FAULT_SLOW_SITE, .sites = 1, .at = HOUR, .seconds = 5 * HOUR },
      .missing = 0,
      .witness = 1,
      .line = "the rounds begin" },
    { { .kind = FAULT_PARTITION, .sites = 1, .at = HOUR, .seconds = 6 * MINUTE },
      .missing = 1,
      .witness = 1,
      .line = "node 0 is back" },
    /* The first checkpoint follows round 50, which local-sgd reaches after 200 gradients of a minute each. */
    { { .kind = FAULT_CRASH, .sites = 1, .at = 4 * HOUR, .seconds = 7 * DAY },
      .missing = 1,
      .witness = 0,
      .line = "continuing from the saved state after round" },
    { { .kind = FAULT_CRASH, .sites = 1, .at = 0, .seconds = HOUR },
      .missing = 0,
      .witness = 1,
      .line = "waiting for node 0" },
    { { .kind = FAULT_NEW_KEY, .sites = 1, .at = HOUR, .seconds = HOUR },
      .missing = 1,
      .witness = 1,
      .line = "its key was removed" },
    { { .kind = FAULT_FULL_DISK, .sites = 1, .at = HOUR, .seconds = 5 * HOUR },
      .missing = 0,
      .witness = 0,
      .line = "No space left on device" },
    { { .kind = FAULT_CLOCK, .sites = 1, .at = 0, .seconds = HOUR },
      .missing = 0,
      .witness = 1,
      .line = "the rounds begin" },
    { { .kind = FAULT_SLEEP, .sites = 1, .at = HOUR, .seconds = 8 * HOUR },
      .missing = 1,
      .witness = 1,
      .line = "node 0 is back" },
};

/* Each scenario on each swarm. Site 0 counts as missing only if it falls silent after the rounds have begun. */
START_TEST(the_other_sites_continue_and_name_the_missing_one)
{
    run(&swarms[_i % SWARMS], &scenarios[_i / SWARMS].fault, 1);
    ck_logged(scenarios[_i / SWARMS].witness, scenarios[_i / SWARMS].line);
    for (size_t site = 1; site < SITES; site++) {
        ck_assert_int_eq(total.absent[site] & 1, scenarios[_i / SWARMS].missing);
        ck_assert_msg((strstr(logs[site], "; failed: 0") != NULL) == scenarios[_i / SWARMS].missing, "%.2000s",
                      logs[site]);
    }
}
END_TEST

/* The slow site lags by more than round-timeout. It is alive, so no honest site may report an absence. */
START_TEST(a_robust_swarm_waits_for_a_site_with_a_tenth_of_the_speed)
{
    static const recipe robust = { .seed = 6,
                                   .method = "dgd",
                                   .compressor = "identity",
                                   .topology = "complete",
                                   .attack = "sign-flip",
                                   .on_log = keep,
                                   .speedup = 10 };

    run(&robust, &scenarios[0].fault, 1);
    for (size_t site = 1; site < SITES - 1; site++)
        ck_assert_uint_eq(total.absent[site], 0);
}
END_TEST

/*
 * Site 3 restarts shortly after its checkpoint of round 100, and has forgotten that site 7 is quarantined. If it
 * waited for that site's replayed messages, the others would quarantine it too.
 */
START_TEST(a_byzantine_site_cannot_hold_back_a_restarted_one)
{
    static const recipe robust = { .seed = 7,
                                   .method = "gd",
                                   .compressor = "identity",
                                   .topology = "complete",
                                   .attack = "replay",
                                   .on_log = keep,
                                   .speedup = 1 };

    run(&robust,
        &(fault){ .kind = FAULT_CRASH, .sites = 1 << 3, .at = 105 * MINUTE + _i * 2 * MINUTE, .seconds = 90 }, 1);
    ck_assert_msg(!strstr(logs[0], "node 3 is quarantined"), "%.2000s", logs[0]);
}
END_TEST

/*
 * The cube is split into two halves, and the one with the slow site falls behind. Each site has only one neighbour in
 * the other half, too few to confirm a jump to a later round. The halves must still merge, and stay together.
 */
START_TEST(a_sparse_robust_swarm_merges_after_a_partition)
{
    static const recipe cube = { .seed = 8,
                                 .method = "dgd",
                                 .compressor = "identity",
                                 .topology = "hypercube",
                                 .attack = "sign-flip",
                                 .on_log = keep,
                                 .speedup = 1 };
    static const fault faults[] = { { .kind = FAULT_PARTITION, .sites = 0xf0, .at = HOUR, .seconds = 6 * HOUR },
                                    { .kind = FAULT_SLOW_SITE, .sites = 1, .at = HOUR, .seconds = 6 * HOUR } };

    run(&cube, faults, 2);
    for (size_t site = 0; site < SITES - 1; site++) {
        const char *merged = strstr(logs[site], "reachable again");

        ck_assert_msg(!strstr(logs[site], "is quarantined"), "%.2000s", logs[site]);
        ck_assert_msg(merged != NULL && !strstr(merged, "; failed: "), "%.2000s", logs[site]);
    }
}
END_TEST

/* The sites 1, 2 and 4 are the neighbours of site 0. None of them gets a confirmation that the other two edges are down. */
START_TEST(the_neighbours_name_a_missing_site_of_a_sparse_robust_swarm)
{
    static const recipe cube = { .seed = 8,
                                 .method = "dgd",
                                 .compressor = "identity",
                                 .topology = "hypercube",
                                 .attack = "sign-flip",
                                 .on_log = keep,
                                 .speedup = 1 };

    run(&cube, &(fault){ .kind = FAULT_CRASH, .sites = 1, .at = HOUR, .seconds = HOUR }, 1);
    for (size_t site = 1; site <= 4; site *= 2) {
        ck_assert_uint_eq(total.absent[site] & 1, 1);
        ck_logged(site, "; failed: 0");
    }
    ck_assert_msg(total.absent[0] == 1, "%.2000s", logs[0]);
}
END_TEST

/*
 * Site 0 takes all other sites for failed while it is cut off. It must not spread that view after its return: every
 * "was missing" in the other logs is about node 0.
 */
START_TEST(a_site_that_was_cut_off_names_no_other_site_as_missing)
{
    static const recipe cube = { .seed = 8,
                                 .method = "dgd",
                                 .compressor = "identity",
                                 .topology = "hypercube",
                                 .attack = "sign-flip",
                                 .on_log = keep,
                                 .speedup = 1 };

    run(&cube, &(fault){ .kind = FAULT_PARTITION, .sites = 1, .at = HOUR, .seconds = HOUR }, 1);
    ck_logged(3, "node 0 was missing");
    for (size_t site = 1; site < SITES - 1; site++)
        for (const char *at = logs[site]; (at = strstr(at, " was missing")) != NULL; at++)
            ck_assert_msg(at[-1] == '0', "%.2000s", logs[site]);
}
END_TEST

/* Site 6 needs both of its honest neighbours to confirm their round, but site 2 returns later. */
START_TEST(a_site_that_cannot_rejoin_yet_is_not_quarantined)
{
    static const recipe cube = { .seed = 9,
                                 .method = "dgd",
                                 .compressor = "identity",
                                 .topology = "hypercube",
                                 .attack = "garbage-bytes",
                                 .on_log = keep,
                                 .speedup = 1 };
    static const fault faults[] = { { .kind = FAULT_CRASH, .sites = 1 << 6, .at = HOUR, .seconds = 2 * HOUR },
                                    { .kind = FAULT_CRASH, .sites = 1 << 2, .at = 2 * HOUR, .seconds = 5 * HOUR } };

    run(&cube, faults, 2);
    ck_assert_msg(!strstr(logs[4], "node 6 is quarantined"), "%.2000s", logs[4]);
}
END_TEST

/* Site 0 is cut off 20 times, each for longer than round-timeout. Its neighbour logs a single quarantine. */
START_TEST(a_link_that_fails_again_and_again_is_quarantined_once)
{
    static const char line[] = "node 0 is quarantined for";
    fault faults[20];

    for (size_t i = 0; i < 20; i++)
        faults[i] = (fault){
            .kind = FAULT_PARTITION, .sites = 1, .at = HOUR + (double)i * 7 * MINUTE, .seconds = 4 * MINUTE
        };
    run(&swarms[RING], faults, 20);
    ck_logged(1, line);
    ck_assert_ptr_null(strstr(strstr(logs[1], line) + 1, line));
}
END_TEST

/*
 * On a complete graph, every site acts as the server (root). The edges within sites 0 to 3 and within 4 to 6 fail, so
 * they average different subsets for four hours. `run` checks that they still end with one optimal model.
 */
START_TEST(roots_do_not_diverge_while_single_edges_are_down)
{
    static const recipe canita = { .seed = 5,
                                   .method = "canita",
                                   .compressor = "identity",
                                   .topology = "complete",
                                   .attack = NULL,
                                   .on_log = keep,
                                   .speedup = 10 };
    static const fault cuts[] = { { .kind = FAULT_CUT, .sites = 0x0f, .at = HOUR, .seconds = 4 * HOUR },
                                  { .kind = FAULT_CUT, .sites = 0x70, .at = HOUR, .seconds = 4 * HOUR } };

    run(_i ? &canita : &swarms[COMPLETE], cuts, 2);
}
END_TEST

/* Site 0 restarts four times while messages are duplicated, including those that resynchronise its edges. */
START_TEST(a_duplicate_of_a_state_is_ignored)
{
    fault faults[5] = { { .kind = FAULT_DUPLICATE, .sites = 0xfe, .at = 0, .seconds = 2 * HOUR } };

    for (size_t i = 1; i < 5; i++)
        faults[i] = (fault){ .kind = FAULT_CRASH, .sites = 1, .at = (double)i * 20 * MINUTE, .seconds = MINUTE };
    run(&swarms[COMPLETE], faults, 5);
    for (size_t site = 0; site < SITES; site++)
        ck_assert_msg(!strstr(logs[site], "bad message") && !strstr(logs[site], "were lost"), "%.2000s", logs[site]);
}
END_TEST

/*
 * Site 0 cannot save after the first hour, and all sites crash at about round 240. Checkpoints are written every 50
 * rounds, so the others resume from round 200, although site 0 has an older one.
 */
START_TEST(the_swarm_resumes_after_a_full_disk)
{
    static const fault faults[] = { { .kind = FAULT_FULL_DISK, .sites = 1, .at = HOUR, .seconds = DAY },
                                    { .kind = FAULT_BLACKOUT, .sites = 0, .at = 4 * HOUR, .seconds = 0 } };

    run(&swarms[RING], faults, 2);
    ck_logged(1, "resuming from round 200");
}
END_TEST

static double *
first_entry(const p2pi_comm *comm, int dual)
{
    const p2pi_state *s = comm->states.first;

    while (s->kind != (dual ? P2PI_STATE_DUALS : P2PI_STATE_REFERENCES))
        s = s->next;
    return s->first.data;
}

/*
 * Tests the checker itself. In a converged swarm, one entry of site 0's references (even _i) or dual vectors (odd _i)
 * is changed slightly, which must be reported within three rounds.
 */
START_TEST(the_invariants_detect_a_wrong_entry)
{
    recipe r = swarms[RING];
    p2p_status st = P2P_OK;
    world w;

    r.seed = _i < 2 ? 2 : 1; /* an odd seed stores only sums, and no vector for each edge */
    ck_ok(world_open(&w, &r, WORLD_IDEAL));
    while (world_round(&w, 0) < 300)
        ck_assert(p2pi_sim_run_step(w.run));
    ck_assert_double_lt(world_error(&w), 1e-9);
    *first_entry(&p2pi_first_part(p2pi_sim_run_machine(w.run, 0)->engine)->comm, _i % 2) += _i ? 1e-6 : 1e-12;
    while (st == P2P_OK && world_round(&w, 0) < 303 && p2pi_sim_run_step(w.run))
        st = invariants_check(&w, p2pi_sim_run_last(w.run));
    ck_fails(st, P2P_EPROTO, _i % 2 ? "dual" : "different references");
    world_close(&w);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("hospitals");
    TCase *tc = tcase_create("scenarios");

    tcase_set_tags(tc, "once");
    tcase_add_loop_test(tc, the_other_sites_continue_and_name_the_missing_one, 0,
                        SWARMS * sizeof scenarios / sizeof *scenarios);
    tcase_add_test(tc, a_robust_swarm_waits_for_a_site_with_a_tenth_of_the_speed);
    tcase_add_loop_test(tc, a_byzantine_site_cannot_hold_back_a_restarted_one, 0, 3);
    tcase_add_test(tc, a_sparse_robust_swarm_merges_after_a_partition);
    tcase_add_test(tc, the_neighbours_name_a_missing_site_of_a_sparse_robust_swarm);
    tcase_add_test(tc, a_site_that_was_cut_off_names_no_other_site_as_missing);
    tcase_add_test(tc, a_site_that_cannot_rejoin_yet_is_not_quarantined);
    tcase_set_timeout(tc, 300);
    suite_add_tcase(suite, tc);
    tc = tcase_create("short");
    tcase_add_test(tc, a_link_that_fails_again_and_again_is_quarantined_once);
    tcase_add_loop_test(tc, roots_do_not_diverge_while_single_edges_are_down, 0, 2);
    tcase_add_test(tc, a_duplicate_of_a_state_is_ignored);
    tcase_add_test(tc, the_swarm_resumes_after_a_full_disk);
    tcase_add_loop_test(tc, the_invariants_detect_a_wrong_entry, 0, 4);
    tcase_set_timeout(tc, 300);
    suite_add_tcase(suite, tc);
    return run_suites(1, &suite);
}
