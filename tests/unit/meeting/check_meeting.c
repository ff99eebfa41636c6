#include "runner.h"

Suite *ticket_suite(void);
Suite *offer_suite(void);
Suite *guest_list_suite(void);
Suite *invitation_suite(void);
Suite *seats_suite(void);

int
main(void)
{
    Suite *suites[] = { ticket_suite(), offer_suite(), guest_list_suite(), invitation_suite(), seats_suite() };

    return run_suites(sizeof suites / sizeof *suites, suites);
}
