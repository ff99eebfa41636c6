/*
 * The test program of src/core/node. Each suite has its own file, and CK_RUN_SUITE=NAME runs only that one. The
 * shared fixtures are described in swarms.h and post_office.h.
 */
#include "runner.h"

Suite *spellings_suite(void);
Suite *swarm_suite(void);
Suite *termination_suite(void);
Suite *tree_suite(void);
Suite *gossip_lbfgs_suite(void);
Suite *replicas_suite(void);
Suite *link_state_suite(void);
Suite *byzantine_suite(void);
Suite *optimality_suite(void);
Suite *overhead_suite(void);
Suite *short_checks_suite(void);
Suite *second_order_suite(void);
Suite *sketches_suite(void);
Suite *precond_guards_suite(void);
Suite *rare_states_suite(void);
Suite *sketch_guards_suite(void);
Suite *column_statistics_suite(void);
Suite *robust_columns_suite(void);
Suite *robust_rules_suite(void);
Suite *noise_suite(void);
Suite *sgd_faults_suite(void);
Suite *plateau_suite(void);
Suite *certificate_suite(void);
Suite *site_samples_suite(void);
Suite *sparse_certificate_suite(void);
Suite *control_suite(void);
Suite *sim_suite(void);
Suite *resync_suite(void);
Suite *rejoin_suite(void);
Suite *short_faults_suite(void);
Suite *slow_lines_suite(void);
Suite *broken_links_suite(void);
Suite *checkpoint_suite(void);
Suite *grace_suite(void);
Suite *interrupted_checks_suite(void);
Suite *granularity_suite(void);
Suite *churn_suite(void);
Suite *adaptive_timeout_suite(void);
Suite *drive_suite(void);
Suite *shutdown_suite(void);
Suite *startup_suite(void);
Suite *locale_suite(void);
Suite *events_suite(void);
Suite *notices_suite(void);
Suite *rate_limit_suite(void);
Suite *requests_suite(void);
Suite *recovery_suite(void);
Suite *members_suite(void);
Suite *faults_suite(void);
Suite *pace_suite(void);
Suite *stragglers_suite(void);
Suite *parallel_probes_suite(void);

int
main(void)
{
    Suite *suites[] = {
        optimality_suite(),
        overhead_suite(),
        short_checks_suite(),
        second_order_suite(),
        sketches_suite(),
        precond_guards_suite(),
        column_statistics_suite(),
        swarm_suite(),
        spellings_suite(),
        termination_suite(),
        tree_suite(),
        gossip_lbfgs_suite(),
        replicas_suite(),
        link_state_suite(),
        byzantine_suite(),
        sim_suite(),
        resync_suite(),
        rejoin_suite(),
        short_faults_suite(),
        slow_lines_suite(),
        broken_links_suite(),
        checkpoint_suite(),
        granularity_suite(),
        churn_suite(),
        adaptive_timeout_suite(),
        drive_suite(),
        locale_suite(),
        events_suite(),
        recovery_suite(),
        requests_suite(),
        notices_suite(),
        control_suite(),
        rate_limit_suite(),
        shutdown_suite(),
        startup_suite(),
        members_suite(),
        robust_columns_suite(),
        robust_rules_suite(),
        noise_suite(),
        sgd_faults_suite(),
        plateau_suite(),
        pace_suite(),
        stragglers_suite(),
        parallel_probes_suite(),
        grace_suite(),
        interrupted_checks_suite(),
        rare_states_suite(),
        sketch_guards_suite(),
        faults_suite(),
        certificate_suite(),
        site_samples_suite(),
        sparse_certificate_suite(),
    };

    return run_suites(sizeof suites / sizeof *suites, suites);
}
