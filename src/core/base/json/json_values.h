/*
 * Formatting of JSON values. The command-line tools share this header, so their output is consistent with model.json.
 */
#ifndef P2PI_JSON_VALUES_H
#define P2PI_JSON_VALUES_H

#include <jansson.h>
#include <math.h>
#include <p2popt/internal/aggregator_details.h>
#include <stdlib.h>
#include <string.h>

/** The number, or null if it is not finite. */
static inline json_t *
json_number(double value)
{
    return isfinite(value) ? json_real(value) : json_null();
}

/** A string, or null for NULL. If the text is not UTF-8, '?' replaces all bytes above 127. */
static inline json_t *
json_text(const char *text)
{
    json_t *value = text != NULL ? json_string(text) : json_null();
    char *ascii;

    if (value != NULL || text == NULL || (ascii = strdup(text)) == NULL)
        return value;
    for (char *c = ascii; *c != '\0'; c++)
        *c = (unsigned char)*c > 127 ? '?' : *c;
    value = json_string(ascii);
    free(ascii);
    return value;
}

static inline void
json_add_share(json_t *object, const p2p_share *use)
{
    json_object_set_new(object, "weight", json_number(use->weight));
    json_object_set_new(object, "share", json_number(use->share));
    json_object_set_new(object, "clipped", json_number(use->clipped));
    json_object_set_new(object, "rejected", json_number(use->rejected));
}

#endif
