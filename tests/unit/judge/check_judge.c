#include "runner.h"

Suite *attempts_suite(void);
Suite *decisions_suite(void);
Suite *extrapolation_suite(void);
Suite *factor_code_suite(void);
Suite *restart_cycles_suite(void);
Suite *terms_suite(void);
Suite *walk_sums_suite(void);

int
main(void)
{
    Suite *suites[] = { attempts_suite(),       decisions_suite(), extrapolation_suite(), factor_code_suite(),
                        restart_cycles_suite(), terms_suite(),     walk_sums_suite() };

    return run_suites(sizeof suites / sizeof *suites, suites);
}
