#include "runner.h"

Suite *key_budget_suite(void);
Suite *proxy_suite(void);
Suite *sim_network_suite(void);
Suite *zmq_lanes_suite(void);
Suite *zmq_link_suite(void);
Suite *zmtp_suite(void);

int
main(void)
{
    Suite *suites[] = { key_budget_suite(), proxy_suite(),    sim_network_suite(),
                        zmq_lanes_suite(),  zmq_link_suite(), zmtp_suite() };

    return run_suites(sizeof suites / sizeof *suites, suites);
}
