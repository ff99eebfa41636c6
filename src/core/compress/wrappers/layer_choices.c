/* Layers that have their own compressor, as in "(0/2=topk:k=1%;*.bias=identity)" (layer_choices.h). */
#include "core/compress/wrappers/layer_choices.h"

#include "core/base/spec.h"

#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>

/* Parses the next number of a list such as "0/2". Returns SIZE_MAX if it is not a valid number. */
static size_t
next_layer(p2pi_span *layers)
{
    p2pi_span number;
    char *end;
    unsigned long layer;

    p2pi_span_next(layers, '/', &number);
    if (number.len == 0 || number.len > 6 || number.at[0] < '0' || number.at[0] > '9')
        return SIZE_MAX;
    layer = strtoul(number.at, &end, 10);
    return end == number.at + number.len ? (size_t)layer : SIZE_MAX;
}

/* Returns 1 if the pattern or the list of numbers includes layer i, 0 if not, and -1 if it is invalid. */
static int
includes(p2pi_span names, p2pi_layers layers, size_t i)
{
    char pattern[P2P_TEXT_MAX];
    int found = 0;

    snprintf(pattern, sizeof pattern, "%.*s", (int)names.len, names.at);
    for (size_t j = 0; layers.at != NULL && j < layers.count; j++)
        if (fnmatch(pattern, layers.at[(i + j) % layers.count].name, 0) == 0)
            return j == 0;
    while (names.at != NULL) {
        const size_t layer = next_layer(&names);

        if (layer >= layers.count)
            return -1;
        found |= layer == i;
    }
    return found;
}

p2p_status
p2pi_layer_choice(const char *choices, p2pi_layers layers, size_t i, char *text, size_t cap)
{
    p2pi_span rest = p2pi_span_unwrap(p2pi_span_of(choices)), spec, names;
    int found;

    text[0] = '\0';
    while (rest.len > 0 && p2pi_span_next(&rest, ';', &spec)) {
        p2pi_span_next(&spec, '=', &names);
        if (spec.len == 0)
            return p2p_fail(P2P_EINVAL, "compressor \"layers\": others=%.80s: expected LAYER/LAYER=SPEC;..", choices);
        if ((found = includes(names, layers, i)) < 0)
            return p2p_fail(P2P_EINVAL, "compressor \"layers\": others=%.80s: expected layers from 0 to %zu%s",
                            choices, layers.count - 1, layers.at != NULL ? ", or a pattern of their names" : "");
        if (found && text[0] == '\0')
            snprintf(text, cap, "%.*s", (int)spec.len, spec.at);
    }
    return P2P_OK;
}
