#include "runner.h"

Suite *header_suite(void);
Suite *hello_suite(void);
Suite *identity_suite(void);
Suite *signed_digest_suite(void);

int
main(void)
{
    Suite *suites[] = { header_suite(), hello_suite(), identity_suite(), signed_digest_suite() };

    return run_suites(sizeof suites / sizeof *suites, suites);
}
