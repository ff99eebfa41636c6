#include "runner.h"

Suite *allreduce_suite(void);
Suite *byz_ef21_suite(void);
Suite *ef21_sgdm_suite(void);
Suite *engine_suite(void);
Suite *filters_suite(void);
Suite *papers_suite(void);
Suite *parts_suite(void);
Suite *accelerated_suite(void);
Suite *acold_suite(void);
Suite *measured_suite(void);
Suite *guards_suite(void);
Suite *rare_rules_suite(void);
Suite *robust_step_suite(void);
Suite *parameters_suite(void);
Suite *divergence_suite(void);
Suite *prox_suite(void);
Suite *search_suite(void);
Suite *storage_suite(void);
Suite *channel_suite(void);
Suite *cohorts_suite(void);

int
main(void)
{
    Suite *suites[] = { allreduce_suite(), channel_suite(),     cohorts_suite(),    byz_ef21_suite(),
                        ef21_sgdm_suite(), engine_suite(),      filters_suite(),    papers_suite(),
                        parts_suite(),     accelerated_suite(), parameters_suite(), divergence_suite(),
                        prox_suite(),      search_suite(),      storage_suite(),    acold_suite(),
                        measured_suite(),  guards_suite(),      rare_rules_suite(), robust_step_suite() };

    return run_suites(sizeof suites / sizeof suites[0], suites);
}
