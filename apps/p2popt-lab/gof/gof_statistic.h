/*
 * The chi-squared-type test statistic for one round. The L images (the symbols after domain compression) are split
 * into M parts of size 2^l - 1. User u is assigned to part u mod M, and reports the position of their image in that
 * part, counting from 1, or 0 if it lies elsewhere. With m_b users and counts N_x in part b, the expected
 * distribution q, and w_x = max(q_x, 1/2L),
 *
 *     Z = sum_b sum_{x in b} [N_x (N_x - 1) m_b/(m_b - 1) - 2 m_b q_x N_x + m_b^2 q_x^2] / (w_x m_b^2),
 *
 * whose mean is sum_x (p_x - q_x)^2 / w_x whatever the true p.
 */
#ifndef GOF_STATISTIC_H
#define GOF_STATISTIC_H

#include <p2popt/internal/all.h>

enum { GOF_BITS_MAX = 16 };
/** Where a user's answer is not known. */
#define GOF_SILENT UINT32_MAX

typedef struct {
    const double *q;
    size_t images, part, parts; /* L, 2^l - 1, M */
    double *cumulated;          /* of q */
    double *users, *counts;     /* m_b and N_x */
} gof_statistic;

/** q is borrowed. Free with gof_statistic_clear. P2P_ENOMEM. */
p2p_status gof_statistic_open(gof_statistic *out, const double *q, size_t images, unsigned bits);
void gof_statistic_clear(gof_statistic *self);

/** What user number u answers whose symbol has this image. */
uint32_t gof_answer(const gof_statistic *self, size_t user, size_t image);

/** Z of the answers of users 0 .. n-1. *least: users of the part that has fewest; below 2 there is no Z, but NaN. */
double gof_measure(gof_statistic *self, size_t n, const uint32_t *answers, size_t *least);

/** Standard deviation of Z under q, with the users last measured. */
double gof_deviation(const gof_statistic *self);

/** The symbol at which the cumulated q exceeds u. It has the distribution q if u is uniform in [0, 1). */
size_t gof_symbol_at(const gof_statistic *self, double u);

/** Share of draws from q whose Z is no smaller, of `draws` and the users themselves; equal at all nodes. */
double gof_simulated_p(gof_statistic *self, size_t n, const uint32_t *answers, double z, unsigned draws,
                       uint64_t seed, uint32_t round);

/** Number of users that distinguishes distributions at distance eps, after the map. */
double gof_users_needed(const gof_statistic *self, double eps);

#endif
