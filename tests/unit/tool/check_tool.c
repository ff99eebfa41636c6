/* Unit tests of the parts of the tool that stand on their own: the report pipe, result files, the planner, the test of fit. */
#include "runner.h"

Suite *dashboard_suite(void);
Suite *gof_suite(void);
Suite *failed_sites_suite(void);
Suite *failure_reasons_suite(void);
Suite *report_interval_suite(void);
Suite *log_file_suite(void);
Suite *option_names_suite(void);
Suite *output_file_suite(void);
Suite *plan_suite(void);
Suite *report_pipe_suite(void);

int
main(void)
{
    Suite *suites[] = {
        dashboard_suite(),   gof_suite(),  failure_reasons_suite(), report_interval_suite(), option_names_suite(),
        output_file_suite(), plan_suite(), report_pipe_suite(),     log_file_suite(),        failed_sites_suite()
    };

    return run_suites(sizeof suites / sizeof *suites, suites);
}
