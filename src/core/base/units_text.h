/* The parser of p2popt/internal/units.h for callers that write their own message. */
#ifndef P2PI_UNITS_TEXT_H
#define P2PI_UNITS_TEXT_H

#include <p2popt/internal/units.h>

/** As p2p_quantity_parse, but it sets no error. Returns true on success. */
bool p2pi_quantity_read(p2p_quantity kind, const char *text, double *value);

/** The end of a message about a refused text, after "expected". It explains an ambiguous unit. Static storage. */
const char *p2pi_quantity_expected(p2p_quantity kind, const char *text);

#endif
