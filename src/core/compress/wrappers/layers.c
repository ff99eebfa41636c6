/*
 * layers(C, sizes=a/b/..): layer-wise compression, in which each layer has its own scales and support. Whereas topk
 * on the whole vector spends its budget wherever the large entries are, this gives every layer a share: a count such
 * as k=1000 refers to the whole vector and is divided in proportion to size.
 *
 * Layers with fewer than `dense` entries are sent uncompressed, and consecutive layers are fused into blocks of at
 * most `fuse` entries. Layer i draws its random numbers from slot + 16 i. A layer RxC is a matrix, whose shape a
 * low-rank C adopts. In a swarm, the sizes default to the problem's layers. `others` assigns different compressors to
 * particular layers, and a count given there refers to that layer alone.
 *
 * Dutta et al., arXiv:1911.08250.
 */
#include "core/compress/wrappers/layers.h"

#include "core/base/fail.h"
#include "core/base/spec.h"
#include "core/base/text.h"
#include "core/compress/frames/container.h"
#include "core/compress/half_layers.h"
#include "core/compress/kernels/compress_kernels.h"
#include "core/compress/wrappers/layer_choices.h"
#include "core/compress/wrappers/layer_table.h"

#include <math.h>

enum { FAMILY = 61, SLOTS = 16 };

typedef struct {
    p2p_text sizes, others;
    int64_t dense, fuse;
} layers_param;

typedef struct {
    p2pi_container parts; /* one per layer */
    p2pi_layer_table table;
} layering;

/* ---- opening */

static bool
uses_known_layers(const p2pi_codec *c)
{
    const layers_param *o = c->part[0].param;

    return o->sizes.s[0] == '\0' && c->layers.count > 0;
}

static const p2p_option *
options_of(const p2pi_choice *part)
{
    return part->member != NULL ? part->member->entry.options : NULL;
}

/* Sets an integer option, if the compressor has it and it is still 0 (automatic). This passes on a layer's shape. */
static void
set_number(const p2pi_choice *part, const char *key, size_t number)
{
    int64_t *value = p2pi_choice_option(part, key, P2P_OPT_INT);

    if (value != NULL && *value == 0)
        *value = (int64_t)number;
}

/* Returns the value of an option if it is a count such as k=10, and otherwise NULL. */
static p2p_count *
count_at(const p2pi_choice *part, const p2p_option *o)
{
    p2p_count *k = (p2p_count *)(void *)((char *)part->param + o->offset);

    return o->type == P2P_OPT_COUNT && k->share == 0 && k->count > 0 ? k : NULL;
}

/* Replaces each absolute count, such as k=1000, by layer i's share of it. Percentages need no change. */
static void
divide_counts(const p2pi_codec *c, const p2pi_layer_table *table, size_t i)
{
    for (size_t p = 0; p < 2; p++)
        for (const p2p_option *o = options_of(&c->part[p]); o != NULL && o->key != NULL; o++) {
            p2p_count *k = count_at(&c->part[p], o);

            if (k != NULL)
                k->count = p2pi_layer_table_part(table, i, k->count);
        }
    for (size_t o = 0; o < P2PI_OPERANDS_MAX && c->operand[o] != NULL; o++)
        divide_counts(c->operand[o], table, i);
}

/*
 * Writes the compressor spec of layer i: the one chosen for it explicitly, identity for a small layer, or otherwise
 * the operand with this layer's share of the counts.
 */
static p2p_status
fit_operand(const p2pi_codec *c, const p2pi_layer_table *table, size_t i, char *spec, size_t cap, p2pi_arena *arena)
{
    const layers_param *o = c->part[0].param;
    const p2pi_layer_span *l = &table->layer[i];
    const p2pi_layers named = { uses_known_layers(c) ? c->layers.at : NULL, table->count };

    P2P_TRY(p2pi_layer_choice(o->others.s, named, i, spec, cap));
    const bool chosen = spec[0] != '\0';
    p2pi_codec *operand;

    if (!chosen && p2pi_layer_size(l) < (size_t)o->dense) {
        p2pi_text_append(spec, cap, "identity");
        return P2P_OK;
    }
    if (!chosen)
        p2pi_codec_format(c->operand[0], spec, cap);
    P2P_TRY(p2pi_codec_open(&operand, spec, NULL, arena));
    if (!chosen)
        divide_counts(operand, table, i);
    if (l->cols > 1) {
        set_number(&operand->part[0], "rows", l->rows);
        /* a quantiser of the whole layer, no sparsifier before it */
        if (operand->part[0].member == NULL)
            set_number(&operand->part[1], "columns", l->cols);
    }
    p2pi_codec_format(operand, spec, cap);
    return P2P_OK;
}

/*
 * Open the compressor of layer i. If it is a layer of the problem that the application stores in a 16-bit format, the
 * spec is first "narrowed", so that unquantised values are sent in that format too.
 */
static p2p_status
open_layer(layering *w, p2pi_codec *c, size_t i, p2pi_arena *arena)
{
    const p2p_vector_shape shape = { p2pi_layer_size(&w->table.layer[i]), c->shape.type, c->shape.nodes };
    char spec[P2PI_SPEC_MAX] = "";

    P2P_TRY(fit_operand(c, &w->table, i, spec, sizeof spec, arena));
    if (uses_known_layers(c) && w->table.count == c->layers.count)
        P2P_TRY(p2pi_narrow_spec((p2pi_layers){ &c->layers.at[i], 1 }, spec, sizeof spec));
    P2P_TRY(p2pi_codec_open(&w->parts.codec[i], spec, &shape, arena));
    if (w->parts.codec[i]->info.constants.traits & P2P_COMPRESSOR_STATEFUL)
        return p2p_fail(P2P_EINVAL, "compressor \"layers\": cannot wrap a compressor with memory; put the memory "
                                    "outside, as in ef14(layers(C,sizes=..))");
    return P2P_OK;
}

static p2p_status
open_layers(layering *w, p2pi_codec *c, p2pi_arena *arena)
{
    const layers_param *o = c->part[0].param;

    if (uses_known_layers(c))
        P2P_TRY(p2pi_layer_table_of(&w->table, c->layers, arena));
    else
        P2P_TRY(p2pi_layer_table_read(&w->table, o->sizes.s, c->shape.dim, arena));
    if (o->others.s[0] != '\0' && o->fuse > 0)
        return p2p_fail(P2P_EINVAL, "compressor \"layers\": others= selects individual layers, but fuse= merges "
                                    "layers: expected only one of them");
    p2pi_layer_table_fuse(&w->table, (size_t)o->fuse);
    w->parts = (p2pi_container){ .count = w->table.count, .slots = SLOTS };
    w->parts.codec = p2pi_arena_array(arena, w->table.count, sizeof *w->parts.codec);
    if (w->parts.codec == NULL)
        return P2P_ENOMEM;
    for (size_t i = 0, first = p2pi_arena_free_slot(arena); i < w->table.count; i++) {
        p2pi_arena_seek_slot(arena, first);
        P2P_TRY(open_layer(w, c, i, arena));
    }
    p2pi_arena_seek_slot(arena, p2pi_arena_free_slot(arena));
    return P2P_OK;
}

/* The constants are those of the worst layer. A guarantee must hold for all layers. */
static void
fill_constants(const layering *w, p2p_compressor_constants *k)
{
    *k = w->parts.codec[0]->info.constants;
    for (size_t i = 1; i < w->table.count; i++) {
        const p2p_compressor_constants *l = &w->parts.codec[i]->info.constants;

        k->traits = (k->traits & l->traits) | ((k->traits | l->traits) & P2P_COMPRESSOR_RANDOM);
        k->omega = l->omega > k->omega ? l->omega : k->omega;
        k->delta = l->delta < k->delta ? l->delta : k->delta;
        k->bias = isnan(l->bias) || l->bias > k->bias ? l->bias : k->bias;
        k->variance = isnan(l->variance) || l->variance > k->variance ? l->variance : k->variance;
        k->error2 += l->error2;
        k->range = l->range < k->range ? l->range : k->range;
        k->bits_nominal += l->bits_nominal;
    }
    for (size_t i = 0; i < w->table.count; i++)
        k->traits |= p2pi_correlation(&w->parts.codec[i]->info.constants);
    k->traits &=
        ~(unsigned)(P2P_COMPRESSOR_LINEAR | P2P_COMPRESSOR_ADDITIVE | P2P_COMPRESSOR_SPARSE | P2P_COMPRESSOR_SHARED);
}

static p2p_status
layers_open(p2pi_codec *c, p2pi_arena *arena)
{
    layering *w = c->work;

    P2P_TRY(open_layers(w, c, arena));
    p2pi_container_set_bounds(&w->parts, &c->info);
    fill_constants(w, &c->info.constants);
    c->info.moment = c->info.constants.traits & P2P_COMPRESSOR_UNBIASED ? 1 + c->info.constants.omega : NAN;
    c->info.gain = c->info.constants.traits & P2P_COMPRESSOR_UNBIASED ? 1 : NAN;
    return P2P_OK;
}

/* ---- messages */

static p2p_status
layers_encode(p2pi_codec *c, p2p_view x, const p2p_message_context *env, uint8_t *buf, size_t *len)
{
    const layering *w = c->work;
    uint8_t *at = buf;

    for (size_t i = 0; i < w->table.count; i++) {
        const p2pi_layer_span *l = &w->table.layer[i];
        p2p_status st =
            p2pi_container_encode(&w->parts, i, p2pi_subview(x, l->begin, p2pi_layer_size(l)), env, at, &at);

        if (st != P2P_OK)
            return p2pi_fail_context(st, "layer %zu", i);
    }
    *len = (size_t)(at - buf);
    return P2P_OK;
}

static p2p_status
decode_each(const layering *w, const p2p_message_context *env, const uint8_t *buf, size_t len, p2pi_target t)
{
    const uint8_t *end = buf + len;
    const p2p_vec y = t.y;

    for (size_t i = 0; i < w->table.count; i++) {
        if (y.data != NULL)
            t.y = p2pi_subvector(y, w->table.layer[i].begin, p2pi_layer_size(&w->table.layer[i]));
        P2P_TRY(p2pi_container_decode_to(&w->parts, i, env, &buf, end, &t));
    }
    return P2P_OK;
}

/* All layers are checked before the first one is written. */
static p2p_status
layers_decode(p2pi_codec *c, const p2p_message_context *env, const uint8_t *buf, size_t len, const p2pi_target *t)
{
    p2pi_target checked = *t;

    if (!t->trusted)
        P2P_TRY(decode_each(c->work, env, buf, len, (p2pi_target){ .factor = 1 }));
    checked.trusted = true;
    if (t->y.data == NULL)
        return P2P_OK;
    return decode_each(c->work, env, buf, len, checked);
}

static const p2pi_scheme layers_scheme = {
    .encode = layers_encode,
    .decode = layers_decode,
    .frame = p2pi_container_frame,
    .unframe = p2pi_container_unframe,
    .nominal = p2pi_container_nominal,
};

static const p2p_option layers_options[] = {
    { "sizes", P2P_OPT_TEXT, "", NULL, NULL,
      "layer sizes, as in 7840/10, 784x10/10 or 10*3; empty: the layers of the problem",
      offsetof(layers_param, sizes) },
    { "others", P2P_OPT_TEXT, "", NULL, NULL,
      "layers that use a different compressor, as in (0/2=topk:k=1%;1=identity)", offsetof(layers_param, others) },
    { "dense", P2P_OPT_INT, "0", "0", "4294967295", "number of entries below which a layer is not compressed",
      offsetof(layers_param, dense) },
    { "fuse", P2P_OPT_INT, "0", "0", "4294967295",
      "maximum total size of layers that are compressed together; 0: no fusion", offsetof(layers_param, fuse) },
    { NULL, P2P_OPT_INT, NULL, NULL, NULL, NULL, 0 }
};

const p2pi_compressor_vt p2pi_compressor_layers = {
    .entry = { .name = "layers",
               .help = "applies another compressor to each layer separately",
               .source = "arXiv:1911.08250",
               .options = layers_options,
               .param_size = sizeof(layers_param) },
    .family = FAMILY,
    .scheme = &layers_scheme,
    .open = layers_open,
    .operands = 1,
    .work = sizeof(layering),
    .traits = P2PI_LAYERWISE,
};

/* ---- single layers */

const p2pi_codec *
p2pi_codec_of_layer(const p2pi_codec *c, size_t i)
{
    const layering *w = c->work;

    return c->part[0].member == &p2pi_compressor_layers && i < w->table.count ? w->parts.codec[i] : NULL;
}

static bool
has_count(const p2pi_codec *c)
{
    bool found = false;

    for (size_t p = 0; p < 2; p++)
        for (const p2p_option *o = options_of(&c->part[p]); o != NULL && o->key != NULL; o++)
            found |= count_at(&c->part[p], o) != NULL;
    for (size_t o = 0; o < P2PI_OPERANDS_MAX && c->operand[o] != NULL; o++)
        found |= has_count(c->operand[o]);
    return found;
}

bool
p2pi_layers_are_independent(const p2pi_codec *c)
{
    const layers_param *o = c->part[0].param;

    if (c->part[0].member != NULL && (c->part[0].member->traits & P2PI_SCALES))
        return p2pi_layers_are_independent(c->operand[0]);
    if (p2pi_codec_of_layer(c, 0) == NULL || !uses_known_layers(c))
        return false;
    return o->others.s[0] == '\0' && o->fuse == 0 && !has_count(c->operand[0]);
}
