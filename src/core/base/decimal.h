/*
 * Locale-independent parsing and formatting of decimal numbers. Code in src/ must use these functions instead of
 * strtod and printf, which tools/check-layers enforces.
 */
#ifndef P2PI_DECIMAL_H
#define P2PI_DECIMAL_H

#include <p2popt/status.h>
#include <stdarg.h>
#include <stddef.h>

/**
 * Read a decimal number at the start of a NUL-terminated text: sign, digits, fraction, exponent; no hexadecimal, no
 * "inf" or "nan". Correctly rounded.
 *
 * @param end set to the first byte after the number, or to text if there is no number.
 * @return the value, or an infinity if it exceeds the range of a double.
 */
double p2pi_decimal(const char *text, const char **end);

/** snprintf and vsnprintf of the C locale. */
int p2pi_print(char *text, size_t cap, const char *format, ...) P2P_PRINTF(3, 4);
int p2pi_vprint(char *text, size_t cap, const char *format, va_list args);

#endif
