/* Finds the compressor options that achieve a given compression ratio. */
#include "sweep/sweep_ratio.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

typedef struct {
    const char *name, *key;
    p2p_vector_shape shape;
    p2p_vec x;
} ratio_search;

/* The option that sets the size of a message, or NULL. */
static const p2p_option *
size_option(const char *name)
{
    static const char *const keys[] = { "k", "bits", "levels" };
    const p2p_component_info *entry;

    for (size_t i = 0; (entry = p2p_family_entry(P2P_FAMILY_COMPRESSOR, i)) != NULL; i++)
        if (strcmp(entry->name, name) == 0)
            break;
    for (size_t i = 0; entry != NULL && i < sizeof keys / sizeof *keys; i++)
        for (const p2p_option *o = entry->options; o != NULL && o->key != NULL; o++)
            if (strcmp(o->key, keys[i]) == 0 && (o->type == P2P_OPT_COUNT || o->type == P2P_OPT_INT))
                return o;
    return NULL;
}

bool
ratio_can_change(const char *name)
{
    return size_option(name) != NULL;
}

/* The ratio of one message with the option at value: a count of entries, or the number itself. */
static p2p_status
measure(const ratio_search *s, double value, char spec[RATIO_TEXT], double *ratio)
{
    const p2p_message_context env = { .seed = 1, .scale = p2p_vec_norminf(p2p_view_of(s->x)) };
    p2p_compressor *c;
    uint8_t *buf;
    size_t len = 0;
    p2p_status st;

    snprintf(spec, RATIO_TEXT, "%s:%s=%.0f", s->name, s->key, value);
    P2P_TRY(p2p_compressor_new(&c, spec, &s->shape));
    buf = malloc(p2p_compressor_bound(c));
    st = buf == NULL ? p2p_fail(P2P_ENOMEM, "%s: no memory for a message", spec)
                     : p2p_compressor_encode(c, p2p_view_of(s->x), &env, buf, p2p_compressor_bound(c), &len);
    *ratio = (double)(s->x.dim * p2p_dtype_size(s->x.type)) / (double)(len > 0 ? len : 1);
    free(buf);
    p2p_compressor_destroy(&c);
    return st;
}

/* Messages grow with the value: halve until the largest is found that keeps to the ratio. */
static p2p_status
halve(const ratio_search *s, double least, double most, double ratio, char spec[RATIO_TEXT], char why[RATIO_TEXT])
{
    double got;

    P2P_TRY(measure(s, least, spec, &got));
    if (got < ratio) {
        snprintf(why, RATIO_TEXT, "%s reaches a ratio of at most %.3g", s->name, got);
        spec[0] = '\0';
        return P2P_OK;
    }
    while (most > least) {
        const double middle = ceil((least + most) / 2);

        P2P_TRY(measure(s, middle, spec, &got));
        if (got >= ratio)
            least = middle;
        else
            most = middle - 1;
    }
    return measure(s, least, spec, &got);
}

static p2p_status
make_vector(ratio_search *s)
{
    p2p_random random = p2p_random_open(1, 0, 0, P2P_STREAM_INIT);
    double *normal = malloc(s->shape.dim * sizeof *normal);

    s->x = (p2p_vec){ malloc(s->shape.dim * p2p_dtype_size(s->shape.type)), s->shape.dim, s->shape.type };
    if (normal == NULL || s->x.data == NULL) {
        free(normal);
        return p2p_fail(P2P_ENOMEM, "no memory for %zu entries", s->shape.dim);
    }
    p2p_random_normal(&random, s->shape.dim, normal);
    p2p_vec_convert(s->x, (p2p_view){ normal, s->shape.dim, P2P_F64 });
    free(normal);
    return P2P_OK;
}

p2p_status
ratio_spec(const char *name, double ratio, const p2p_vector_shape *shape, char spec[RATIO_TEXT], char why[RATIO_TEXT])
{
    const p2p_option *o = size_option(name);
    ratio_search s = { .name = name, .key = o->key, .shape = *shape };
    p2p_status st = make_vector(&s);

    spec[0] = why[0] = '\0';
    if (st == P2P_OK)
        st = halve(&s, o->type == P2P_OPT_COUNT ? 1 : strtod(o->min, NULL),
                   o->type == P2P_OPT_COUNT ? (double)shape->dim : fmin(strtod(o->max, NULL), 65536), ratio, spec,
                   why);
    free(s.x.data);
    return st;
}
