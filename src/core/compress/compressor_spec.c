/*
 * Parses compressor specs, which have this grammar:
 *
 *     spec     = scheme "(" spec {"," spec} {"," option} ")"  |  part  |  sparsifier "+" quantiser  |  spec "+" part
 *     part     = name [":" option {"," option}]
 *
 * Some schemes may be appended to any spec: "topk:k=1%+lhc" means lhc(topk:k=1%).
 *
 * Inside parentheses, key=value belongs to the scheme if it has an option of that name, and otherwise to the
 * preceding compressor. A test ensures that schemes and parts have distinct option names.
 */
#include "core/base/spec_reader.h"
#include "core/compress/compressor_registry.h"
#include "core/compress/pipeline/pipeline.h"

#include "core/base/idle_options.h"
#include "core/base/option_value.h"
#include "core/base/text.h"

#include <ctype.h>
#include <string.h>

enum { DEEPEST = 4, OPERAND_COMP = 4 };

/* The context in which a codec is opened. `comp` is its first random stream, and `depth` its nesting depth. */
typedef struct {
    const p2p_vector_shape *shape; /* NULL: the text is only read */
    p2pi_layers layers;
    p2pi_arena *arena;
    unsigned comp;
    int depth;
} codec_place;

static p2p_status open_span(p2pi_codec **out, p2pi_span spec, codec_place at);

/* Replaces code=elias by its synonym gamma, so that equal configurations have the same canonical spec. */
static void
settle_words(const p2pi_choice *part)
{
    int64_t *value = p2pi_choice_option(part, "code", P2P_OPT_CHOICE);

    if (value != NULL && *value == P2PI_CODE_ELIAS)
        *value = P2PI_CODE_GAMMA;
}

/* A member by name, with its options parsed. */
static p2p_status
choose(p2pi_choice *out, p2pi_span name, p2pi_span options, p2pi_arena *arena)
{
    size_t i;

    P2P_TRY(p2pi_spec_find("compressor", name, p2pi_compressor_entry, &i));
    out->member = p2pi_compressor_member(i);
    if ((out->param = p2pi_arena_take(arena, out->member->entry.param_size + 1)) == NULL)
        return P2P_ENOMEM;
    P2P_TRY(p2pi_spec_parse("compressor", &out->member->entry, options, out->param));
    P2P_TRY(p2pi_idle_options_check("compressor", &out->member->entry, out->param));
    settle_words(out);
    return P2P_OK;
}

/* Parses "name:options", after expanding the name if it is an alias. */
static p2p_status
choose_part(p2pi_choice *out, p2pi_span part, p2pi_arena *arena)
{
    p2pi_span name, options;
    char text[P2PI_SPEC_MAX + 64] = "";
    const char *alias;

    p2pi_spec_split(part, &name, &options);
    if ((alias = p2pi_compressor_alias(name)) != NULL) {
        p2pi_text_append(text, sizeof text, "%s", alias);
        if (options.len > 0)
            p2pi_text_append(text, sizeof text, "%c%.*s", strchr(alias, ':') != NULL ? ',' : ':', (int)options.len,
                             options.at);
        p2pi_spec_split(p2pi_span_of(text), &name, &options);
    }
    return choose(out, name, options, arena);
}

/* "+" joins parts if a name follows it: "1e+3" is a number. */
static size_t
find_plus(p2pi_span spec)
{
    for (size_t i = 0; i + 1 < spec.len; i++)
        if (spec.at[i] == '+' && isalpha((unsigned char)spec.at[i + 1]))
            return i;
    return spec.len;
}

static p2p_status
wrong_role(const p2pi_choice *part, const char *expected)
{
    return p2p_fail(P2P_EPARSE, "compressor \"%s\": expected %s", part->member->entry.name, expected);
}

static p2p_status
choose_parts(p2pi_codec *c, p2pi_span spec, p2pi_arena *arena)
{
    size_t plus = find_plus(spec);
    p2pi_span first = { spec.at, plus }, second = { spec.at + plus + 1, spec.len - plus - (plus < spec.len) };

    P2P_TRY(choose_part(&c->part[0], first, arena));
    if (c->part[0].member->operands > 0)
        return wrong_role(&c->part[0], "a compressor in parentheses after the name, as in \"ef14(topk:k=1%)\"");
    if (plus < spec.len) {
        if (find_plus(second) < second.len)
            return p2p_fail(P2P_EPARSE, "compressor \"%.*s\": a pipeline has two parts, SPARSIFIER+QUANTISER",
                            (int)spec.len, spec.at);
        P2P_TRY(choose_part(&c->part[1], second, arena));
        if (c->part[0].member->sparsifier == NULL)
            return wrong_role(&c->part[0], "a sparsifier, such as topk or randk, before \"+\"");
        if (c->part[1].member->quantiser == NULL)
            return wrong_role(&c->part[1], "a quantiser, such as qsgd or sign, after \"+\"");
    } else if (c->part[0].member->quantiser != NULL) {
        c->part[1] = c->part[0];
        c->part[0] = (p2pi_choice){ NULL, NULL };
    }
    c->scheme =
        c->part[0].member != NULL && c->part[0].member->scheme != NULL ? c->part[0].member->scheme : &p2pi_pipeline;
    return P2P_OK;
}

/* ---- schemes around compressors */

/* The text between a wrapper's parentheses, split into its own options and its operands. */
typedef struct {
    char own[P2PI_SPEC_MAX];
    char operand[P2PI_OPERANDS_MAX][P2PI_SPEC_MAX];
    size_t operands;
} inner_specs;

/* The key of key=value; empty if the piece starts a compressor. */
static p2pi_span
key_of(p2pi_span piece)
{
    p2pi_span key = { piece.at, 0 };

    while (key.len < piece.len && (isalnum((unsigned char)piece.at[key.len]) || piece.at[key.len] == '-'))
        key.len++;
    if (key.len == piece.len || piece.at[key.len] != '=')
        key.len = 0;
    return key;
}

static void
append_piece(char *text, p2pi_span piece, const char *separator)
{
    p2pi_text_append(text, P2PI_SPEC_MAX, "%s%.*s", text[0] != '\0' ? separator : "", (int)piece.len, piece.at);
}

/* Separates the text in a scheme's parentheses into its own options and the specs of its operands. */
static p2p_status
sort_arguments(const p2p_component_info *entry, p2pi_span inside, inner_specs *a)
{
    p2pi_span piece;

    memset(a, 0, sizeof *a);
    while (p2pi_span_next(&inside, ',', &piece)) {
        p2pi_span key = key_of(piece);

        if (key.len > 0 && p2pi_option_find(entry->options, key) != NULL)
            append_piece(a->own, piece, ",");
        else if (key.len > 0 && a->operands > 0) {
            char *text = a->operand[a->operands - 1];

            append_piece(text, piece, strchr(text, ':') != NULL ? "," : ":");
        } else if (a->operands == P2PI_OPERANDS_MAX)
            return p2p_fail(P2P_EPARSE, "compressor \"%s\": more than %d compressors in the parentheses", entry->name,
                            P2PI_OPERANDS_MAX);
        else
            append_piece(a->operand[a->operands++], piece, "");
    }
    return P2P_OK;
}

/* Parses "scheme(operands, options)", whose opening parenthesis is at the offset `open`, and opens the operands. */
static p2p_status
choose_scheme(p2pi_codec *c, p2pi_span spec, size_t open, codec_place at)
{
    p2pi_span name = { spec.at, open }, inside = { spec.at + open + 1, spec.len - open - 2 };
    p2pi_span none = { "", 0 };
    const p2pi_compressor_vt *member;
    inner_specs a;

    if (spec.at[spec.len - 1] != ')')
        return p2p_fail(P2P_EPARSE, "compressor \"%.*s\": expected \")\" at the end", (int)spec.len, spec.at);
    P2P_TRY(choose(&c->part[0], name, none, at.arena));
    member = c->part[0].member;
    if (member->operands == 0)
        return p2p_fail(P2P_EPARSE,
                        "compressor \"%s\": does not take a compressor in parentheses; write %s or %s:OPTIONS",
                        member->entry.name, member->entry.name, member->entry.name);
    P2P_TRY(sort_arguments(&member->entry, inside, &a));
    P2P_TRY(p2pi_spec_parse("compressor", &member->entry, p2pi_span_of(a.own), c->part[0].param));
    if (a.operands != member->operands)
        return p2p_fail(P2P_EPARSE, "compressor \"%s\": has %zu compressors in the parentheses: expected %zu",
                        member->entry.name, a.operands, member->operands);
    c->scheme = member->scheme;
    at.depth++;
    for (size_t i = 0; i < a.operands; i++, at.comp += OPERAND_COMP)
        P2P_TRY(open_span(&c->operand[i], p2pi_span_of(a.operand[i]), at));
    return P2P_OK;
}

/* Returns the offset of the last "+" outside parentheses that appends a scheme, as in "topk+lhc", or else
 * spec.len. */
static size_t
find_follower(p2pi_span spec)
{
    size_t found = spec.len, depth = 0;

    for (size_t i = 0; i < spec.len; i++) {
        p2pi_span rest = { spec.at + i + 1, spec.len - i - 1 }, name, options;
        const p2pi_compressor_vt *member;

        depth += (spec.at[i] == '(') - (spec.at[i] == ')');
        if (spec.at[i] != '+' || depth != 0)
            continue;
        p2pi_spec_split(rest, &name, &options);
        member = p2pi_compressor_named(name);
        if (member != NULL && member->follows)
            found = i;
    }
    return found;
}

/* Opens "C+scheme", whose plus sign is at the offset `plus`, as scheme(C). */
static p2p_status
choose_follower(p2pi_codec *c, p2pi_span spec, size_t plus, codec_place at)
{
    p2pi_span first = { spec.at, plus }, second = { spec.at + plus + 1, spec.len - plus - 1 };

    P2P_TRY(choose_part(&c->part[0], second, at.arena));
    c->scheme = c->part[0].member->scheme;
    at.depth++;
    return open_span(&c->operand[0], first, at);
}

static p2p_status
open_scheme(p2pi_codec *c, p2pi_arena *arena)
{
    const p2pi_compressor_vt *member = c->part[0].member;

    c->real = p2pi_choice_real(&c->part[0], c->shape.type);
    c->info = (p2pi_codec_info){ .stages = 1, .constants = P2PI_NO_CONSTANTS, .moment = NAN, .gain = NAN };
    c->work = p2pi_arena_take(arena, member->work);
    return c->work != NULL ? member->open(c, arena) : P2P_ENOMEM;
}

static p2p_status
open_span(p2pi_codec **out, p2pi_span spec, codec_place at)
{
    p2pi_codec *c = p2pi_arena_take(at.arena, sizeof *c);
    const char *open = memchr(spec.at, '(', spec.len);
    size_t plus;

    *out = c;
    if (c == NULL)
        return P2P_ENOMEM;
    if (at.depth > DEEPEST)
        return p2p_fail(P2P_EPARSE, "compressor: more than %d nested compressors", DEEPEST);
    plus = find_follower(spec);
    if (plus < spec.len)
        P2P_TRY(choose_follower(c, spec, plus, at));
    else if (open != NULL)
        P2P_TRY(choose_scheme(c, spec, (size_t)(open - spec.at), at));
    else
        P2P_TRY(choose_parts(c, spec, at.arena));
    if (at.shape == NULL)
        return P2P_OK;
    c->shape = *at.shape;
    c->layers = at.layers;
    c->comp = at.comp;
    P2P_TRY(c->scheme == &p2pi_pipeline ? p2pi_pipeline_open(c, at.arena) : open_scheme(c, at.arena));
    return p2pi_arena_status(at.arena);
}

p2p_status
p2pi_codec_open_layered(p2pi_codec **out, const char *spec, const p2p_vector_shape *shape, p2pi_layers layers,
                        p2pi_arena *arena)
{
    codec_place at = { .shape = shape, .layers = layers, .arena = arena, .comp = 0, .depth = 0 };

    *out = NULL;
    if (strlen(spec) >= P2PI_SPEC_MAX)
        return p2p_fail(P2P_EPARSE, "compressor \"%.40s...\": longer than %d characters", spec, P2PI_SPEC_MAX - 1);
    return open_span(out, p2pi_span_of(spec), at);
}

p2p_status
p2pi_codec_open(p2pi_codec **out, const char *spec, const p2p_vector_shape *shape, p2pi_arena *arena)
{
    return p2pi_codec_open_layered(out, spec, shape, (p2pi_layers){ 0 }, arena);
}

/* ---- canonical text */

static void
append_choice(const p2pi_choice *choice, char *text, size_t cap, const char *separator)
{
    char part[P2PI_SPEC_MAX];

    if (choice->member == NULL)
        return;
    p2pi_spec_format(&choice->member->entry, choice->param, part, sizeof part);
    p2pi_text_append(text, cap, "%s%s", separator, part);
}

void
p2pi_codec_format(const p2pi_codec *c, char *text, size_t cap)
{
    char part[P2PI_SPEC_MAX], *options;

    text[0] = '\0';
    if (c->part[0].member == NULL || c->part[0].member->operands == 0) {
        append_choice(&c->part[0], text, cap, "");
        append_choice(&c->part[1], text, cap, c->part[0].member != NULL ? "+" : "");
        return;
    }
    p2pi_text_append(text, cap, "%s", c->part[0].member->entry.name);
    for (size_t i = 0; i < P2PI_OPERANDS_MAX && c->operand[i] != NULL; i++) {
        p2pi_codec_format(c->operand[i], part, sizeof part);
        p2pi_text_append(text, cap, "%s%s", i == 0 ? "(" : ",", part);
    }
    p2pi_spec_format(&c->part[0].member->entry, c->part[0].param, part, sizeof part);
    options = strchr(part, ':');
    p2pi_text_append(text, cap, "%s%s)", options != NULL ? "," : "", options != NULL ? options + 1 : "");
}

/* ---- traits */

static const p2pi_choice *
first_part(const p2pi_codec *c)
{
    return &c->part[c->part[0].member == NULL];
}

unsigned
p2pi_codec_traits(const p2pi_codec *c)
{
    const p2pi_choice *first = first_part(c);
    const p2p_option *options = first->member->entry.options;
    unsigned traits = first->member->traits;

    if ((traits & P2PI_IDENTITY) && (c->part[1].member != NULL || !p2pi_option_is_usual(options, first->param)))
        traits &= ~(unsigned)P2PI_IDENTITY;
    if ((traits & P2PI_NEEDS_ROWS) && *(const int64_t *)p2pi_choice_option(first, "rows", P2P_OPT_INT) != 0)
        traits &= ~(unsigned)P2PI_NEEDS_ROWS;
    for (size_t i = 0; i < P2PI_OPERANDS_MAX && c->operand[i] != NULL; i++)
        traits |= p2pi_codec_traits(c->operand[i]) & P2PI_HAS_LAYERWISE;
    return traits & P2PI_LAYERWISE ? traits | P2PI_HAS_LAYERWISE : traits;
}

/* out may be NULL. */
static p2p_status
read_spec(const char *text, p2p_spec *out, unsigned *traits)
{
    char canonical[P2PI_SPEC_MAX];
    p2pi_arena *arena;
    p2pi_codec *c;
    p2p_status st = p2pi_arena_new(&arena);

    *traits = 0;
    if (st == P2P_OK)
        st = p2pi_codec_open(&c, text, NULL, arena);
    if (st == P2P_OK)
        *traits = p2pi_codec_traits(c);
    if (st == P2P_OK && out != NULL) {
        p2pi_codec_format(c, canonical, sizeof canonical);
        st = p2pi_spec_fill(out, canonical, &first_part(c)->member->entry,
                            *traits & P2PI_IDENTITY ? 0 : P2P_SPEC_COMPRESSES);
    }
    p2pi_arena_destroy(&arena);
    return st;
}

p2p_status
p2pi_compressor_traits_of(const char *spec, unsigned *traits)
{
    return read_spec(spec, NULL, traits);
}

p2p_status
p2pi_compressor_parse(const char *text, p2p_spec *out)
{
    return read_spec(text, out, &(unsigned){ 0 });
}
