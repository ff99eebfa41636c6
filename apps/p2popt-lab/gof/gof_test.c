/* The goodness-of-fit test: determines what each user reports, and evaluates the answers. See gof_test.h. */
#include "gof/gof_test.h"

#include "common/byte_digest.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

enum { DRAWS = 999, MAPS = 3, SHARED_MAX = 12 };

static void
clear_round(gof_round *r)
{
    gof_statistic_clear(&r->statistic);
    gof_domain_clear(&r->domain);
    free(r->q);
    r->q = NULL;
}

static p2p_status
open_round(gof_test *self, unsigned t)
{
    gof_round *r = &self->round[t];

    P2P_TRY(gof_domain_draw(&r->domain, self->users->symbols, self->shared, self->seed, t));
    if ((r->q = calloc(r->domain.images, sizeof *r->q)) == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for %zu symbols", r->domain.images);
    gof_push(&r->domain, self->users->p, r->q);
    return gof_statistic_open(&r->statistic, r->q, r->domain.images, self->bits);
}

/* A map keeps about this share of distances. */
static double
kept(const gof_domain *d)
{
    return d->width == 1 ? 1 : sqrt((double)d->images / (4 * (double)d->symbols));
}

static double
users_needed(const gof_test *self)
{
    return self->rounds * gof_users_needed(&self->round[0].statistic, self->eps * kept(&self->round[0].domain));
}

static unsigned
least(unsigned a, unsigned b)
{
    return a < b ? a : b;
}

/* One map may hide a difference that the next one shows; without any there is no need for another round. */
static unsigned
usual_rounds(unsigned shared)
{
    return shared > 2 ? MAPS : 1;
}

/* The shared bits with which the fewest users are enough. One or two make no map. */
static p2p_status
choose_bits(gof_test *self)
{
    const unsigned most = least(gof_useful_bits(self->users->symbols, self->bits), SHARED_MAX), rounds = self->rounds;
    unsigned best = 0;
    double fewest = INFINITY;
    p2p_status st = P2P_OK;

    for (self->shared = 0; self->shared <= most && st == P2P_OK; self->shared += self->shared == 0 ? 3 : 1) {
        self->rounds = rounds == GOF_AUTO ? usual_rounds(self->shared) : rounds;
        st = open_round(self, 0);
        if (st == P2P_OK && users_needed(self) < fewest) {
            fewest = users_needed(self);
            best = self->shared;
        }
        clear_round(&self->round[0]);
    }
    self->rounds = rounds;
    self->shared = self->wished = best;
    return st;
}

p2p_status
gof_test_open(gof_test *self)
{
    self->shared = least(gof_useful_bits(self->users->symbols, self->bits), self->wished);
    if (self->wished == GOF_AUTO)
        P2P_TRY(choose_bits(self));
    if (self->rounds == GOF_AUTO)
        self->rounds = usual_rounds(self->shared);
    for (unsigned t = 0; t < self->rounds; t++)
        P2P_TRY(open_round(self, t));
    return P2P_OK;
}

void
gof_test_clear(gof_test *self)
{
    for (unsigned t = 0; t < GOF_ROUNDS_MAX; t++)
        clear_round(&self->round[t]);
}

/* ---- users */

/* Users of a node answer, each for his round. */
void
gof_test_ask(void *user, size_t rank, uint32_t *own)
{
    const gof_test *self = user;

    for (size_t u = self->users->first[rank]; u < self->users->first[rank + 1]; u++) {
        const gof_round *r = &self->round[u % self->rounds];
        const size_t image = gof_image(&r->domain, (size_t)self->users->symbol[u]);

        own[u] = gof_answer(&r->statistic, u / self->rounds, image);
    }
}

void
gof_test_describe(const gof_test *self, char *text, size_t cap)
{
    const gof_users *users = self->users;
    uint64_t hash = BYTE_DIGEST_START;

    for (size_t i = 0; i < users->symbols * sizeof *users->p; i++)
        hash = byte_digest_add(hash, ((const uint8_t *)users->p)[i]);
    snprintf(text, cap, "%016llx/%zu/%u/%u/%u", (unsigned long long)hash, users->symbols, self->bits, self->shared,
             self->rounds);
}

/* ---- the verdict */

static p2p_status
evaluate_round(gof_test *self, unsigned t, const uint32_t *answers, uint32_t *own, gof_verdict *v)
{
    gof_round *r = &self->round[t];
    const size_t all = self->users->count, n = (all + self->rounds - 1 - t) / self->rounds;
    double z, p;
    size_t least;

    for (size_t i = 0; i < n; i++) {
        own[i] = answers[t + i * self->rounds];
        v->users += own[i] != GOF_SILENT;
    }
    z = gof_measure(&r->statistic, n, own, &least);
    if (least < 2)
        return p2p_fail(P2P_EINVAL,
                        "%zu users in round %u for %zu parts of the symbols: a part has %zu, expected 2 or more; use "
                        "more --bits or --shared-bits, or fewer --rounds",
                        n, t, r->statistic.parts, least);
    v->least = least < v->least ? least : v->least;
    p = self->normal ? 0.5 * erfc(z / gof_deviation(&r->statistic) / M_SQRT2)
                     : gof_simulated_p(&r->statistic, n, own, z, DRAWS, self->seed, t);
    if (p * self->rounds < v->p_value || t == 0) {
        v->p_value = fmin(1, p * self->rounds);
        v->z = z;
        v->deviation = gof_deviation(&r->statistic);
    }
    return P2P_OK;
}

p2p_status
gof_test_decide(gof_test *self, const uint32_t *answers, gof_verdict *v)
{
    const size_t all = self->users->count;
    uint32_t *own = malloc(all * sizeof *own);
    p2p_status st = own != NULL ? P2P_OK : p2p_fail(P2P_ENOMEM, "no memory for %zu users", all);

    *v = (gof_verdict){ .least = all };
    for (unsigned t = 0; t < self->rounds && st == P2P_OK; t++)
        st = evaluate_round(self, t, answers, own, v);
    free(own);
    v->needed = users_needed(self);
    return st;
}
