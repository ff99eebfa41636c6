/* Builds short strings in fixed-size buffers, truncating on overflow. */
#ifndef P2PI_TEXT_H
#define P2PI_TEXT_H

#include <p2popt/status.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

/** Append to the NUL-terminated text in a buffer of cap bytes. */
void p2pi_text_append(char *text, size_t cap, const char *format, ...) P2P_PRINTF(3, 4);
void p2pi_text_vappend(char *text, size_t cap, const char *format, va_list args);

/**
 * Returns true for a control character: a terminal obeys it, or it changes the direction of a text or breaks its
 * line.
 */
bool p2pi_code_is_control(uint32_t code);
/** Returns true if the text has no control character. */
bool p2pi_text_is_printable(const char *text);
/** Returns true if the text is valid UTF-8, and has no control character. */
bool p2pi_text_is_plain_utf8(const char *text);
/** Replace each control character and each byte that is not UTF-8 by "?". */
void p2pi_text_make_printable(char *text);

/** A double in the fewest digits that read back to the same value. */
void p2pi_text_real(char *text, size_t cap, double value);

#endif
