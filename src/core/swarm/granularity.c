/*
 * Compression granularity: whether the compressor is applied to the whole vector, to each layer, or to blocks of
 * layers.
 */
#include "core/swarm/granularity.h"

#include "core/base/text.h"
#include "core/base/units_text.h"
#include "core/compress/compressor_traits.h"

#include <fnmatch.h>
#include <p2popt/internal/suggestion.h>
#include <p2popt/unstable/method.h>
#include <p2popt/vector.h>
#include <stdio.h>
#include <string.h>

static const char bucket[] = "bucket:";

/* Bytes of "bucket:25MB", or 0 if the text is not valid. */
static double
bucket_bytes(const char *value)
{
    double bytes;

    if (strncmp(value, bucket, strlen(bucket)) != 0 || !p2pi_quantity_read(P2P_SIZE, value + strlen(bucket), &bytes))
        return 0;
    return bytes >= 8 && bytes <= 1e10 ? bytes : 0;
}

p2p_status
p2pi_granularity_check(const char *value)
{
    if (strcmp(value, "model") == 0 || strcmp(value, "layer") == 0 || bucket_bytes(value) > 0)
        return P2P_OK;
    return p2p_fail(
        P2P_EINVAL,
        "setting granularity=%.80s: expected model, layer, or bucket:SIZE with SIZE from 8B to 10GB, such as 25MB%s",
        value,
        strncmp(value, "bucket", 6) == 0
            ? ""
            : p2p_suggest(&(p2p_suggestion){ 0 }, value, strcspn(value, ":"), "model|layer|bucket"));
}

/* ---- layers by name */

/* Split the next "PATTERN=SPEC". Returns false at the end. */
static bool
next_override(p2pi_span *rest, char pattern[P2P_TEXT_MAX], char spec[P2P_TEXT_MAX])
{
    p2pi_span piece, name;

    if (rest->len == 0 || !p2pi_span_next(rest, ';', &piece))
        return false;
    p2pi_span_next(&piece, '=', &name);
    snprintf(pattern, P2P_TEXT_MAX, "%.*s", (int)name.len, name.at);
    snprintf(spec, P2P_TEXT_MAX, "%.*s", (int)piece.len, piece.len > 0 ? piece.at : "");
    return true;
}

p2p_status
p2pi_layer_overrides_check(const char *value)
{
    p2pi_span rest = p2pi_span_of(value);
    char pattern[P2P_TEXT_MAX], spec[P2P_TEXT_MAX];

    while (next_override(&rest, pattern, spec)) {
        if (pattern[0] == '\0' || spec[0] == '\0')
            return p2p_fail(
                P2P_EINVAL,
                "setting layer-compressors \"%.80s\": expected LAYER=SPEC;.., such as W1=topk:k=1%%;b*=identity",
                value);
        P2P_TRY(p2pi_compressor_parse(spec, &(p2p_spec){ 0 }));
    }
    return P2P_OK;
}

static p2p_status
no_such_layer(const char *pattern, const p2p_layer *layers, size_t count)
{
    enum { SHOWN = 8 };
    p2p_suggestion best = { 0 };
    char names[512] = "";

    for (size_t i = 0; i < count; i++) {
        if (i <= SHOWN)
            p2pi_text_append(names, sizeof names, "%s%s", i > 0 ? ", " : "", i < SHOWN ? layers[i].name : "...");
        p2p_suggest(&best, pattern, strlen(pattern), layers[i].name);
    }
    return p2p_fail(P2P_EINVAL,
                    "setting layer-compressors \"%.80s\": the problem has no such layer: expected one of %s%s",
                    pattern, names, best.text);
}

p2p_status
p2pi_layer_patterns_check(const char *overrides, const p2p_layer *layers, size_t count)
{
    p2pi_span rest = p2pi_span_of(overrides);
    char pattern[P2P_TEXT_MAX], spec[P2P_TEXT_MAX];

    while (next_override(&rest, pattern, spec)) {
        size_t i = 0;

        while (i < count && fnmatch(pattern, layers[i].name, 0) != 0)
            i++;
        if (i == count)
            return no_such_layer(pattern, layers, count);
    }
    return P2P_OK;
}

/*
 * Write the compressor spec, wrapped in layers(...) if the settings require it. Without per-layer overrides, the
 * wrapper is omitted for a single layer, for a method with its own compression, and for the identity, which some
 * methods require unwrapped.
 */
p2p_status
p2pi_granular_compressor(const p2pi_configuration *v, const p2p_problem *problem, char text[P2PI_SPEC_MAX])
{
    const char *by = v->granularity.s;
    const bool compresses = (v->compressor.traits & P2P_SPEC_COMPRESSES) != 0;
    const char *c = compresses ? v->compressor.s : "identity";
    const double entries = bucket_bytes(by) / (double)p2p_dtype_size((p2p_dtype)v->dtype);
    const p2p_layer *layers;
    size_t count;

    p2p_problem_layers(problem, &count, &layers);
    text[0] = '\0';
    if (v->layer.s[0] != '\0') {
        if (v->chunk_size > 0)
            return p2p_fail(P2P_EINVAL, "settings layer and chunk-size=%lld cannot be combined: expected one of them",
                            (long long)v->chunk_size);
        if (entries > 0)
            return p2p_fail(P2P_EINVAL,
                            "setting layer-compressors cannot be combined with granularity %s, which joins layers",
                            by);
        P2P_TRY(p2pi_layer_patterns_check(v->layer.s, layers, count));
        p2pi_text_append(text, P2PI_SPEC_MAX, "layers(%s,others=(%s))", c, v->layer.s);
    } else if (v->compresses_by_itself) {
        p2pi_text_append(text, P2PI_SPEC_MAX, P2P_COMPRESSOR_AUTO);
    } else if (count < 2 || strcmp(by, "model") == 0 || !compresses) {
        p2pi_text_append(text, P2PI_SPEC_MAX, "%s", c);
    } else if (entries > 0) {
        p2pi_text_append(text, P2PI_SPEC_MAX, "layers(%s,fuse=%.0f)", c, entries);
    } else {
        p2pi_text_append(text, P2PI_SPEC_MAX, "layers(%s)", c);
    }
    return P2P_OK;
}

/* Returns the reason why the `granularity` setting has no effect, or NULL. */
const char *
p2pi_granularity_idle(const p2pi_configuration *v, const p2p_problem *problem)
{
    const p2p_layer *layers;
    size_t count;

    p2p_problem_layers(problem, &count, &layers);
    if (strcmp(v->granularity.s, "model") == 0 || v->layer.s[0] != '\0')
        return NULL;
    if (v->compressor.row != NULL && !(v->compressor.traits & P2P_SPEC_COMPRESSES))
        return "the compressor is identity";
    if (v->compresses_by_itself)
        return "the method uses its own compression";
    return count < 2 ? "the problem has only one layer" : NULL;
}
