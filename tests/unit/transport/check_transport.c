#include "runner.h"

Suite *proxy_suite(void);
Suite *sim_network_suite(void);
Suite *zmq_link_suite(void);

int
main(void)
{
    Suite *suites[] = { proxy_suite(), sim_network_suite(), zmq_link_suite() };

    return run_suites(3, suites);
}
