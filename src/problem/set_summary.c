#include "problem/set_summary.h"

#include "base/text.h"
#include "problem/call_checks.h"

#include <float.h>
#include <math.h>
#include <stdlib.h>

/* Numbers from 1 to 2 that differ between neighbouring entries, and that every machine computes exactly. */
static double
pattern(size_t i)
{
    return 1 + (double)(i * 157 % 256) / 256;
}

/*
 * Returns a weighted sum of the entries of prox(scale * pattern), as a multiple of a unit. The unit keeps half of the
 * digits, because machines may round differently. A function that refuses the point has the result 0.
 */
static long long
probe(p2p_problem *self, double scale, p2p_vec x)
{
    const double epsilon = x.type == P2P_F32 ? FLT_EPSILON : DBL_EPSILON;
    const double unit = fabs(scale) * sqrt(epsilon * (double)x.dim);
    double sum = 0;

    for (size_t i = 0; i < x.dim; i++)
        p2p_vec_set(x, i, scale * pattern(i));
    if (P2PI_CALL_USER(self, prox, 1, x) != P2P_OK)
        return 0;
    for (size_t i = 0; i < x.dim; i++)
        sum += pattern(i) * p2p_vec_get(p2p_view_of(x), i);
    return fabs(sum / unit) < 0x1p62 ? llround(sum / unit) : 0;
}

/* Small points show small weights of a regulariser, and large points show distant bounds of a set. */
p2p_status
p2pi_problem_probe_prox(p2p_problem *self, unsigned long long *out)
{
    const unsigned long long prime = 0x100000001b3; /* of the FNV hash */
    const p2p_vec x = { calloc(self->dim, p2p_dtype_size(self->type)), self->dim, self->type };
    unsigned long long hash = 0;

    if (x.data == NULL)
        return p2pi_fail_memory("problem", self->dim * p2p_dtype_size(self->type));
    for (double scale = 0x1p-12; scale <= 0x1p24; scale *= 64) {
        hash = (hash ^ (unsigned long long)probe(self, scale, x)) * prime;
        hash = (hash ^ (unsigned long long)probe(self, -scale, x)) * prime;
    }
    free(x.data);
    *out = hash;
    return P2P_OK;
}

void
p2pi_problem_set_summary(const p2p_problem *self, p2p_text *out)
{
    out->s[0] = '\0';
    if (self->user.prox != NULL)
        p2pi_text_append(out->s, sizeof out->s, "function prox");
    else if (!self->domain.active)
        p2pi_text_append(out->s, sizeof out->s, "none");
    for (size_t i = 0; self->domain.active && i < self->domain.count; i++) {
        p2p_text part;

        p2pi_prox_format(&self->domain.parts[i].prox, part.s, sizeof part.s);
        p2pi_text_append(out->s, sizeof out->s, "%s%s", i > 0 ? "|" : "", part.s);
    }
}
