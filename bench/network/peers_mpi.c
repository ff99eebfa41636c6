/* The dense exchange of peers_ring.c with MPI, without a gradient. Usage: mpirun -n NODES peers_mpi DIM ROUNDS */
#include <mpi.h>
#include <stdio.h>
#include <stdlib.h>

enum { WARM_ROUNDS = 3 };

static void
exchange(float *restrict x, float *restrict a, float *restrict b, int dim, int left, int right)
{
    MPI_Request requests[4];

    MPI_Irecv(a, dim, MPI_FLOAT, left, 0, MPI_COMM_WORLD, &requests[0]);
    MPI_Irecv(b, dim, MPI_FLOAT, right, 0, MPI_COMM_WORLD, &requests[1]);
    MPI_Isend(x, dim, MPI_FLOAT, left, 0, MPI_COMM_WORLD, &requests[2]);
    MPI_Isend(x, dim, MPI_FLOAT, right, 0, MPI_COMM_WORLD, &requests[3]);
    MPI_Waitall(4, requests, MPI_STATUSES_IGNORE);
    for (int i = 0; i < dim; i++)
        x[i] = (x[i] + a[i] + b[i]) * (1.0f / 3);
}

int
main(int argc, char **argv)
{
    const int dim = argc == 3 ? atoi(argv[1]) : 0, rounds = argc == 3 ? atoi(argv[2]) : 0;
    float *x = calloc((size_t)dim, 3 * sizeof *x);
    double begun = 0;
    int rank, nodes;

    if (dim < 1 || rounds < 1 || x == NULL) {
        fprintf(stderr, "usage: peers_mpi DIM ROUNDS\n");
        return 2;
    }
    MPI_Init(&argc, &argv);
    MPI_Comm_rank(MPI_COMM_WORLD, &rank);
    MPI_Comm_size(MPI_COMM_WORLD, &nodes);
    for (int k = -WARM_ROUNDS; k < rounds; k++) {
        if (k == 0)
            begun = MPI_Wtime();
        exchange(x, x + dim, x + 2 * (size_t)dim, dim, (rank + nodes - 1) % nodes, (rank + 1) % nodes);
    }
    printf("%.6f\n", (MPI_Wtime() - begun) / rounds);
    free(x);
    return MPI_Finalize();
}
