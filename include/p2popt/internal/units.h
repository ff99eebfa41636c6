/* Parsing and formatting of times, sizes and rates such as 30ms, 4MiB and 10Mbps. See "Units" in p2popt(1). */
#ifndef P2POPT_UNITS_H
#define P2POPT_UNITS_H

#include <p2popt/status.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The kind of a quantity. It determines the base unit, which applies to all doubles and to text without a unit. */
typedef enum {
    P2P_TIME, /* seconds */
    P2P_SIZE, /* bytes */
    P2P_BITS, /* a size in bits */
    P2P_RATE  /* bytes per second */
} p2p_quantity;

/** The text of p2p_quantity_format. */
typedef struct {
    char s[24];
} p2p_quantity_text;

/**
 * Parse a number with an optional unit, independently of the locale.
 *
 * @param place a prefix for the error message, such as "--links".
 * @param value receives a finite, non-negative number in the base unit. It is unchanged on error.
 * @return P2P_OK; P2P_EPARSE if the text is not such a number, or its unit is unknown, ambiguous or of the wrong
 *     kind.
 */
P2P_API p2p_status p2p_quantity_parse(p2p_quantity kind, const char *place, const char *text, double *value);

/**
 * Format a value with three significant digits and a suitable unit: "30 ms", "4.19 MB", "812 bit", "10 Mbit/s".
 *
 * For finite, non-negative values, p2p_quantity_parse accepts the output. Non-finite values give "-". The result is
 * returned by value, so a pointer into it lasts only for the enclosing expression, as in
 * puts(p2p_quantity_format(P2P_TIME, 0.03).s).
 */
P2P_API p2p_quantity_text p2p_quantity_format(p2p_quantity kind, double value);

#ifdef __cplusplus
}
#endif
#endif
