/* Quantities with units, as people write them. */
#ifndef PLAN_QUANTITY_H
#define PLAN_QUANTITY_H

/** What TCP over Ethernet leaves of a line's rate: 1448 of the 1538 bytes that a full frame takes. */
#define QUANTITY_GOODPUT (1448.0 / 1538.0)

/**
 * Bytes a second: "100mbit", "1gbit" (the rate of a line, less what Ethernet and TCP need), "12MB", "1.1GB", "800kB"
 * (as measured); decimal prefixes.
 *
 * @param end behind the quantity; the text itself if there is none above 0.
 */
double quantity_bandwidth(const char *text, const char **end);

/** Seconds: "50us", "1.5ms", "2s"; 0 needs no unit. */
double quantity_seconds(const char *text, const char **end);

#endif
