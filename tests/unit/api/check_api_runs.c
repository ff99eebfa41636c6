/* The tests of the public interface that take too long for the quick suite in check_api.c. */
#include "runner.h"

Suite *robust_sizes_suite(void);
Suite *saving_suite(void);

int
main(void)
{
    Suite *suites[] = { saving_suite(), robust_sizes_suite() };

    return run_suites(sizeof suites / sizeof *suites, suites);
}
