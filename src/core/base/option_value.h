/* Parsing, validation and formatting of a single option value. */
#ifndef P2PI_OPTION_VALUE_H
#define P2PI_OPTION_VALUE_H

#include <p2popt/option.h>

#include "core/base/span.h"

/**
 * The start of an error about an option: `FAMILY "MEMBER":`. A NULL family means a swarm setting, and gives
 * `setting`.
 */
p2p_text p2pi_option_place(const char *family, const char *member);
/** Set one option from text. P2P_EINVAL: the message names the value, and the allowed values. */
p2p_status p2pi_option_set(const char *family, const char *member, const p2p_option *option, p2pi_span value,
                           void *param);
/** The option named by key or one of its further names, or NULL. */
const p2p_option *p2pi_option_find(const p2p_option *options, p2pi_span key);
/** The canonical name, without further names. */
p2pi_span p2pi_option_key(const p2p_option *option);
/** A value as text that p2pi_option_set reads back to the same value. */
void p2pi_option_format(const p2p_option *option, const void *param, char *text, size_t cap);
/** Whether the value is the default. */
bool p2pi_option_is_usual(const p2p_option *option, const void *param);

#endif
