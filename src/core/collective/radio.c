/*
 * Simulates a sum over a noisy radio channel. The receiver observes sum_i x_i + c / sqrt(P) sigma z, where z is
 * standard normal, P is the power budget and c the largest ||x_i||. Each block of the vectors has its own c and share
 * of the power. See radio.h.
 */
#include "core/collective/radio.h"

#include "core/base/numeric/subvector.h"
#include "core/base/spec.h"
#include "core/base/spec_reader.h"

#include <math.h>
#include <p2popt/random.h>
#include <string.h>

typedef struct {
    double power, sigma;
    int64_t reference, seed;
} awgn_param;

enum { REFERENCE_MAX, REFERENCE_MEAN };

static const p2p_option awgn_options[] = {
    { "power", P2P_OPT_REAL, "100", "(0", NULL, "total transmit power of a sender per stage",
      offsetof(awgn_param, power) },
    { "sigma", P2P_OPT_REAL, "1", "0", NULL, "standard deviation of the receiver's noise",
      offsetof(awgn_param, sigma) },
    { "reference", P2P_OPT_CHOICE, "max", "max|mean", NULL,
      "shared scale: the largest norm, which respects each power limit, or the mean norm",
      offsetof(awgn_param, reference) },
    { "seed", P2P_OPT_INT, "auto", "0", "9223372036854775807", "seed of the noise; auto: the seed of the swarm",
      offsetof(awgn_param, seed) },
    { NULL, P2P_OPT_TEXT, NULL, NULL, NULL, NULL, 0 }
};

enum { NONE, AWGN, CHANNELS };
static const p2p_component_info entries[CHANNELS] = {
    [NONE] = { "none", "sums arrive without noise", NULL, NULL, 0 },
    [AWGN] = { "awgn", "the signals of all senders add up, with Gaussian noise", "arXiv:2310.13033", awgn_options,
               sizeof(awgn_param) },
};

struct p2pi_radio {
    awgn_param p;
    p2p_power power;
    uint64_t seed;
    uint32_t round, blocks; /* of the round so far */
    double claims;          /* of all sums of the stage */
    int heard;
};

const p2p_component_info *
p2pi_radio_entry(size_t i)
{
    return i < CHANNELS ? &entries[i] : NULL;
}

p2p_status
p2pi_radio_spec(const char *text, p2p_spec *out)
{
    size_t index;

    out->traits = 0;
    P2P_TRY(p2pi_spec_read("channel", p2pi_radio_entry, text, out, &index));
    out->traits = index != NONE ? P2P_SPEC_NOISY : 0;
    return P2P_OK;
}

p2p_status
p2pi_radio_open(p2pi_radio **out, const char *spec, uint64_t seed, p2pi_arena *arena)
{
    p2pi_span name, options;
    awgn_param p;
    size_t index;

    *out = NULL;
    p2pi_spec_split(p2pi_span_of(spec), &name, &options);
    P2P_TRY(p2pi_spec_find("channel", name, p2pi_radio_entry, &index));
    P2P_TRY(p2pi_spec_parse("channel", &entries[index], options, &p));
    if (index == NONE)
        return P2P_OK;
    if ((*out = p2pi_arena_take(arena, sizeof **out)) == NULL)
        return P2P_ENOMEM;
    (*out)->p = p;
    (*out)->seed = p.seed == P2P_AUTO_INT ? seed : (uint64_t)p.seed;
    (*out)->power.exponent = 1;
    return P2P_OK;
}

void
p2pi_radio_split(p2pi_radio *self, p2p_power power)
{
    self->power = power;
}

size_t
p2pi_radio_blocks(const p2pi_radio *self, size_t columns)
{
    return self->power.split == P2P_POWER_COLUMN ? columns : 1;
}

/* ---- a stage */

void
p2pi_radio_begin(p2pi_radio *self, uint32_t round)
{
    if (round != self->round)
        self->blocks = 0;
    self->round = round;
    self->claims = 0;
    self->heard = 0;
}

/* `heard` records that the sums of this hop have been measured. */
bool
p2pi_radio_has_heard(const p2pi_radio *self)
{
    return self->heard;
}

/* Reset the norm statistics for vectors of `count` entries in `blocks` equal blocks. */
void
p2pi_loudness_begin(p2pi_loudness *l, size_t count, size_t blocks)
{
    l->blocks = blocks;
    l->size = count / blocks;
    l->senders = 0;
    l->whole = 0;
    memset(l->total, 0, blocks * sizeof *l->total);
    memset(l->largest, 0, blocks * sizeof *l->largest);
}

static p2p_view
block_of(const p2pi_loudness *l, p2p_view x, size_t b)
{
    return p2pi_subview(x, b * l->size, l->size);
}

/* Add one sender's vector to the sums and maxima of the norms. */
void
p2pi_loudness_add(p2pi_loudness *l, p2p_view x)
{
    for (size_t b = 0; b < l->blocks; b++) {
        const double norm = p2p_vec_norm2(block_of(l, x, b));

        l->total[b] += norm;
        l->largest[b] = fmax(l->largest[b], norm);
    }
    l->whole += p2p_vec_norm2(x);
    l->senders++;
}

/* Returns the unnormalised weight with which a vector shares in the power budget. */
static double
claim(const p2pi_radio *self, const p2pi_loudness *l)
{
    const double norm = l->whole / (double)l->senders;

    if (self->power.split == P2P_POWER_UNIFORM)
        return 1;
    return self->power.split == P2P_POWER_OPTIMAL ? norm * sqrt((double)(l->blocks * l->size)) : norm;
}

/* Register a vector's claim on the power budget, once all its senders have been added to l. */
void
p2pi_radio_hear(p2pi_radio *self, p2pi_loudness *l)
{
    l->weight = claim(self, l);
    l->shares = 0;
    for (size_t b = 0; b < l->blocks; b++)
        l->shares += pow(l->total[b], self->power.exponent);
    l->first = self->blocks;
    self->blocks += (uint32_t)l->blocks;
    self->claims += l->weight;
    self->heard = 1;
}

/*
 * Returns the noise deviation in a block, sigma c / sqrt(P share). The share is the vector's fraction of the power
 * times the block's fraction of that.
 */
double
p2pi_radio_deviation(const p2pi_radio *self, const p2pi_loudness *l, size_t block)
{
    const double norm = self->p.reference == REFERENCE_MAX ? l->largest[block] : l->total[block] / (double)l->senders;
    const double share = l->weight / self->claims * pow(l->total[block], self->power.exponent) / l->shares;

    /* Where nothing is sent there is no power to share, and no noise. */
    return norm > 0 ? self->p.sigma * norm / sqrt(self->p.power * share) : 0;
}

static void
add_noise(p2p_random *r, double deviation, p2p_vec to)
{
    enum { BATCH = 64 };
    double z[BATCH];

    for (size_t i = 0; i < to.dim; i++) {
        if (i % BATCH == 0)
            p2p_random_normal(r, to.dim - i < BATCH ? to.dim - i : BATCH, z);
        p2p_vec_set(to, i, p2p_vec_get(p2p_view_of(to), i) + deviation * z[i % BATCH]);
    }
}

/* Add the channel's noise to a sum. Blocks are numbered within the round, so each gets independent random draws. */
void
p2pi_radio_disturb(const p2pi_radio *self, const p2pi_loudness *l, p2p_vec sum)
{
    for (size_t b = 0; b < l->blocks; b++) {
        p2p_random r = p2p_random_open(self->seed, l->first + (uint32_t)b, self->round, P2P_STREAM_CHANNEL);
        const double deviation = p2pi_radio_deviation(self, l, b);

        if (deviation > 0)
            add_noise(&r, deviation, p2pi_subvector(sum, b * l->size, l->size));
    }
}

/*
 * Add Gaussian noise of deviation factor sigma c / sqrt(P) to a receiver's sum, where c is `loudest`. `number`
 * identifies the vector within the round.
 */
void
p2pi_radio_hiss(const p2pi_radio *self, double loudest, uint32_t receiver, uint32_t number, double factor,
                p2p_vec sum)
{
    p2p_random r = p2p_random_open(self->seed, (receiver << 16) + number, self->round, P2P_STREAM_CHANNEL);

    add_noise(&r, factor * self->p.sigma * loudest / sqrt(self->p.power), sum);
}

/* Returns the expected squared norm of the noise for c = 1: dim sigma^2 / P. */
double
p2pi_radio_noise(const p2pi_radio *self, size_t dim)
{
    return (double)dim * self->p.sigma * self->p.sigma / self->p.power;
}
