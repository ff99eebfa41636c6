#include "runner.h"

Suite *averager_suite(void);
Suite *choice_suite(void);
Suite *host_suite(void);
Suite *local_suite(void);
Suite *misuse_suite(void);
Suite *one_call_suite(void);
Suite *app_loop_suite(void);
Suite *preconditions_suite(void);
Suite *second_run_suite(void);
Suite *sets_suite(void);
Suite *signals_suite(void);
Suite *simulator_suite(void);
Suite *updates_suite(void);

int
main(void)
{
    Suite *suites[] = { averager_suite(),   choice_suite(),   host_suite(),     local_suite(),
                        misuse_suite(),     one_call_suite(), app_loop_suite(), preconditions_suite(),
                        second_run_suite(), sets_suite(),     signals_suite(),  simulator_suite(),
                        updates_suite() };

    return run_suites(sizeof suites / sizeof *suites, suites);
}
