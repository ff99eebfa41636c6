/*
 * A POST message has the number of its pass (1 byte), and then the entries of a bulletin. The input of a site is
 *
 *     the subject (32 bytes), 1 if the site objects or else 0 (1 byte), and the body: a post, a model, or nothing
 *
 * core/node/byzantine/final_stats.h explains these words.
 */
#ifndef P2PI_STATS_INPUT_H
#define P2PI_STATS_INPUT_H

#include "core/wire/signing_keys.h"

enum { P2PI_INPUT_OBJECTS = P2PI_DIGEST, P2PI_INPUT_HEAD }; /* places in an input */
enum { P2PI_NO_PASS = 255 };                                /* the sender takes no part, and the message ends here */

#endif
