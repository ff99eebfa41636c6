/* Seconds in which a site encodes and masks one Hessian. The yardstick is the Hessian of a logistic regression. */
#include "bench.h"
#include "tables/site/fixed_point.h"
#include "tables/site/masked_sums.h"
#include "tables/site/pair_masks.h"

#include <p2popt/data.h>
#include <p2popt/oracle.h>
#include <p2popt/random.h>
#include <stdio.h>

enum { DIM = 50, ENTRIES = DIM * (DIM + 1) / 2, SITES_MAX = 8 };

static double hessian[DIM * DIM];

static void
need(p2p_status status)
{
    if (status != P2P_OK)
        bench_fail("masks", p2p_last_error());
}

static double
seconds_of_hessian(size_t rows)
{
    p2p_random random = p2p_random_open(1, 0, 0, P2P_STREAM_DATA);
    double *values = bench_memory(rows * DIM * sizeof *values), *labels = bench_memory(rows * sizeof *labels);
    double x[DIM] = { 0.1 }, seconds;
    p2p_problem *problem;
    p2p_data *data;

    p2p_random_uniform(&random, rows * DIM, values);
    for (size_t j = 0; j < rows; j++)
        labels[j] = (double)(j % 2);
    need(p2p_data_from_dense(&data, rows, DIM, values, labels));
    need(p2p_problem_new(&problem, "logistic", data, P2P_F64, 0, 1, 1));
    BENCH_BEST_WITHIN(seconds, 0.1, need(p2p_problem_hessian(problem, (p2p_view){ x, DIM, P2P_F64 }, hessian)));
    p2p_problem_destroy(&problem);
    p2p_data_destroy(&data);
    return seconds;
}

static void
mask(const p2pi_pair_masks *masks, uint64_t *share)
{
    p2pi_bytes32 tag;

    for (size_t k = 0; k < ENTRIES; k++)
        p2pi_fixed_encode(share + k * P2PI_SUM_WORDS, hessian[k]);
    p2pi_pair_masks_tag(masks, &(p2pi_bytes32){ { 0 } }, &tag);
    p2pi_pair_masks_apply(masks, &tag, share, ENTRIES);
}

static double
seconds_of_masks(size_t sites)
{
    uint64_t *share = bench_memory(ENTRIES * P2PI_SUM_WORDS * sizeof *share);
    p2pi_pair_masks *masks[SITES_MAX] = { NULL };
    double seconds;

    for (size_t rank = 0; rank < sites; rank++)
        need(p2pi_pair_masks_new(&masks[rank], sites, rank));
    for (size_t rank = 1; rank < sites; rank++)
        need(p2pi_pair_masks_learn(masks[0], rank, p2pi_pair_masks_key(masks[rank])));
    BENCH_BEST_WITHIN(seconds, 0.1, mask(masks[0], share));
    for (size_t rank = 0; rank < sites; rank++)
        p2pi_pair_masks_destroy(&masks[rank]);
    return seconds;
}

int
main(void)
{
    static const size_t rows[] = { 200, 2000, 125000 };
    char name[32], size[32];

    for (size_t k = 0; k < sizeof rows / sizeof *rows; k++) {
        const double yardstick = seconds_of_hessian(rows[k]);

        for (size_t sites = 3; sites <= SITES_MAX; sites += 5) {
            snprintf(name, sizeof name, "%zu sites", sites);
            snprintf(size, sizeof size, "%zu rows", rows[k]);
            bench_row("masks", name, size, seconds_of_masks(sites), "s", yardstick);
        }
    }
    return 0;
}
