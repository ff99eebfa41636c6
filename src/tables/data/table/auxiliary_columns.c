/*
 * Numeric columns that accompany the label instead of being features: weights, offsets, exposures and trials
 * (auxiliary_columns.h).
 */
#include "tables/data/table/auxiliary_columns.h"

#include "core/base/fnv.h"

#include <math.h>
#include <string.h>

static const struct {
    const char *key;
    size_t member;
} options[P2PI_AUXILIARY_OPTIONS] = {
    [P2PI_WEIGHTS] = { "weight", offsetof(p2pi_table_param, weight) },
    [P2PI_OFFSETS] = { "offset", offsetof(p2pi_table_param, offset) },
    [P2PI_TRIALS] = { "trials", offsetof(p2pi_table_param, trials) },
    [P2PI_EXPOSURES] = { "exposure", offsetof(p2pi_table_param, exposure) },
};

const char *
p2pi_auxiliary_key(size_t option)
{
    return options[option].key;
}

const char *
p2pi_auxiliary_column(const p2pi_table_param *param, size_t option)
{
    return ((const p2p_text *)((const char *)param + options[option].member))->s;
}

p2p_status
p2pi_auxiliary_take(size_t option, double value, double label, double numbers[P2PI_AUXILIARIES])
{
    if (isnan(value))
        return p2p_fail(P2P_EPARSE, "the value is missing: expected a number for %s", options[option].key);
    if (option == P2PI_WEIGHTS && value < 0)
        return p2p_fail(P2P_EPARSE, "weight %g: expected at least 0", value);
    if (option == P2PI_EXPOSURES && value <= 0)
        return p2p_fail(P2P_EPARSE, "exposure %g: expected a number above 0; offset=COLUMN takes logarithms", value);
    const bool are_integers = label == floor(label) && value == floor(value);
    if (option == P2PI_TRIALS && (label < 0 || label > value || !are_integers))
        return p2p_fail(P2P_EPARSE, "%g successes in %g trials: expected integers, from 0 to the trials", label,
                        value);
    numbers[p2pi_auxiliary_kind(option)] += option == P2PI_EXPOSURES ? log(value) : value;
    return P2P_OK;
}

/* The final 0 separates the texts. */
static uint32_t
add_text(uint32_t digest, const char *text)
{
    return p2pi_fnv32(digest, text, strlen(text) + 1);
}

/* An empty text leaves the digest at 0. */
uint32_t
p2pi_auxiliary_digest(const p2pi_table_param *param)
{
    uint32_t digest = add_text(0, param->reference.s);

    for (size_t option = 0; option < P2PI_AUXILIARY_OPTIONS; option++)
        digest = add_text(digest, p2pi_auxiliary_column(param, option));
    return digest;
}
