/* Times, sizes and rates as text, such as 30ms, 4MiB and 10Mbps. The section "Units" of p2popt(1) lists the units. */
#ifndef P2POPT_UNITS_H
#define P2POPT_UNITS_H

#include <p2popt/status.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The kind of a value. It decides the base unit, which is the unit of each double and of a text without a unit. */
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
 * Read a number with an optional unit. The locale has no effect.
 *
 * @param place begins the error message, such as "--links".
 * @param value receives a finite number of at least 0, in the base unit. A failure leaves it unchanged.
 * @return P2P_EPARSE if the text is no such number, or if its unit is unknown, ambiguous or of another kind.
 */
P2P_API p2p_status p2p_quantity_parse(p2p_quantity kind, const char *place, const char *text, double *value);

/**
 * Write a value for people, with three digits and a fitting unit: "30 ms", "4.19 MB", "812 bit", "10 Mbit/s".
 *
 * p2p_quantity_parse accepts the text of each finite value of at least 0. A value that is not finite gives "-".
 * The text lives until the end of the calling expression, as in puts(p2p_quantity_format(P2P_TIME, 0.03).s).
 */
P2P_API p2p_quantity_text p2p_quantity_format(p2p_quantity kind, double value);

#ifdef __cplusplus
}
#endif
#endif
