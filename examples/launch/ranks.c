/*
 * Runs one node per rank of a launcher. The ranks divide a data set among themselves and train a common model.
 *
 *     mpirun -n 3 ./ranks        or        srun --mpi=pmix ./ranks
 */
#include <p2popt.h>
#include <stdio.h>
#include <stdlib.h>

int
main(void)
{
    p2p_launch launch = { .size = sizeof launch };
    p2p_swarm *swarm = NULL;
    p2p_node *node = NULL;
    p2p_status st;

    if ((st = p2p_swarm_new(&swarm)) == P2P_OK && (st = p2p_swarm_set(swarm, "data", "sample:heart")) == P2P_OK &&
        (st = p2p_swarm_bootstrap(swarm, &launch)) == P2P_OK)
        st = p2p_node_new(&node, &(p2p_node_config){ .size = sizeof(p2p_node_config),
                                                     .swarm = swarm,
                                                     .rank = launch.rank,
                                                     .identity = &launch.identity,
                                                     .listen_fd = launch.listen_fd });
    p2p_identity_clear(&launch.identity);
    if (st == P2P_OK && (st = p2p_node_run(node)) == P2P_OK)
        printf("rank %zu of %zu: x[0] = %.6f\n", launch.rank, p2p_swarm_size(swarm),
               p2p_vec_get(p2p_node_solution(node), 0));
    else
        fprintf(stderr, "ranks: %s\n", p2p_last_error());
    p2p_node_destroy(&node);
    p2p_swarm_destroy(&swarm);
    return st == P2P_OK ? EXIT_SUCCESS : EXIT_FAILURE;
}
