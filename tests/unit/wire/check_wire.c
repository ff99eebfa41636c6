#include "runner.h"

Suite *bundle_suite(void);
Suite *header_suite(void);
Suite *hello_suite(void);
Suite *identity_suite(void);
Suite *signing_keys_suite(void);

int
main(void)
{
    Suite *suites[] = { bundle_suite(), header_suite(), hello_suite(), identity_suite(), signing_keys_suite() };

    return run_suites(sizeof suites / sizeof *suites, suites);
}
