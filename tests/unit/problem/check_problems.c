/* Unit tests of src/core/problem. */
#include "runner.h"

Suite *models_suite(void);
Suite *oracle_suite(void);
Suite *row_slices_suite(void);
Suite *rvfl_suite(void);

int
main(void)
{
    Suite *suites[] = { models_suite(), oracle_suite(), row_slices_suite(), rvfl_suite() };

    return run_suites(sizeof suites / sizeof *suites, suites);
}
