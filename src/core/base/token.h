/* Parses an entire token as a number. Each function returns 0 if the token is not a valid number. */
#ifndef P2PI_TOKEN_H
#define P2PI_TOKEN_H

#include "core/base/decimal.h"
#include "core/base/span.h"

#include <math.h>
#include <stdckdint.h>

/** Decimal digits with a value from `least` to `most`. */
static inline bool
p2pi_token_size(p2pi_span token, size_t least, size_t most, size_t *value)
{
    *value = 0;
    for (size_t i = 0; i < token.len; i++)
        if (token.at[i] < '0' || token.at[i] > '9' || ckd_mul(value, *value, (size_t)10) ||
            ckd_add(value, *value, (size_t)(token.at[i] - '0')))
            return false;
    return token.len > 0 && *value >= least && *value <= most;
}

/** A finite number, as p2pi_decimal reads it. */
static inline bool
p2pi_token_real(const char *token, double *value)
{
    const char *end;

    *value = p2pi_decimal(token, &end);
    return end > token && *end == '\0' && isfinite(*value);
}

#endif
