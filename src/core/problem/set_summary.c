/* A textual summary of a problem's feasible set or regulariser (set_summary.h). */
#include "core/problem/set_summary.h"

#include "core/base/fnv.h"
#include "core/base/text.h"
#include "core/problem/call_checks.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

/* The sizes of the points at which a prox is probed, and the factor between two of them. Powers of 2 are exact. */
static const double SCALE_MIN = 0x1p-12, SCALE_MAX = 0x1p24, SCALE_FACTOR = 64;

/* A step of the FNV hash, for a whole word. The shift lets the high bits of a word reach the low bits. */
static uint64_t
mix(uint64_t hash, uint64_t word)
{
    hash = p2pi_fnv64_step(hash, word);
    return hash ^ hash >> 32;
}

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
    const double epsilon = p2p_dtype_epsilon(x.type);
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

/*
 * Hash the results of a user-defined prox at fixed points, so that the nodes can compare their functions. Small
 * points show small weights of a regulariser, and large points show distant bounds of a set.
 */
p2p_status
p2pi_problem_probe_prox(p2p_problem *self, unsigned long long *out)
{
    const p2p_vec x = { calloc(self->dim, p2p_dtype_size(self->type)), self->dim, self->type };
    unsigned long long hash = 0;

    if (x.data == NULL)
        return p2pi_fail_memory("problem", self->dim * p2p_dtype_size(self->type));
    for (double scale = SCALE_MIN; scale <= SCALE_MAX; scale *= SCALE_FACTOR) {
        hash = mix(hash, (uint64_t)probe(self, scale, x));
        hash = mix(hash, (uint64_t)probe(self, -scale, x));
    }
    free(x.data);
    *out = hash;
    return P2P_OK;
}

/* A text has no space for all parts and bounds, so the nodes compare this hash of them. */
static uint64_t
hash_domain(const p2pi_domain *domain, size_t dim)
{
    uint64_t hash = 0;

    for (const p2pi_domain_part *part = domain->parts; part < domain->parts + domain->count; part++) {
        p2p_text spec;

        p2pi_prox_format(&part->prox, spec.s, sizeof spec.s);
        hash = mix(hash, part->dim);
        for (const char *c = spec.s; *c != '\0'; c++)
            hash = mix(hash, (unsigned char)*c);
    }
    for (size_t k = 0; domain->lower != NULL && k < dim; k++) {
        const double bounds[2] = { domain->lower[k] + 0.0, domain->upper[k] + 0.0 }; /* -0 becomes 0 */
        uint64_t bits[2];

        memcpy(bits, bounds, sizeof bits);
        hash = mix(mix(hash, bits[0]), bits[1]);
    }
    return hash;
}

/* The text names only the first parts. The hash covers all parts, their sizes and the bounds. */
static void
describe_domain(const p2pi_domain *domain, size_t dim, p2p_text *out)
{
    enum { NAMED_BYTES = 60 };
    size_t i;

    for (i = 0; i < domain->count && strlen(out->s) < NAMED_BYTES; i++) {
        p2p_text part;

        p2pi_prox_format(&domain->parts[i].prox, part.s, sizeof part.s);
        p2pi_text_append(out->s, sizeof out->s, "%s%s", i > 0 ? "|" : "", part.s);
    }
    if (domain->count > 1 || domain->lower != NULL)
        p2pi_text_append(out->s, sizeof out->s, "%s%s, hash %016llx", i < domain->count ? "|..." : "",
                         domain->lower != NULL ? " with bounds" : "", (unsigned long long)hash_domain(domain, dim));
}

void
p2pi_problem_set_summary(const p2p_problem *self, p2p_text *out)
{
    out->s[0] = '\0';
    if (self->domain.active)
        describe_domain(&self->domain, self->dim, out);
    else
        p2pi_text_append(out->s, sizeof out->s, "%s", self->user.prox != NULL ? "function prox" : "none");
}
