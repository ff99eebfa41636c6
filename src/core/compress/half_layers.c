/* Support for layers that the application stores in a 16-bit format (half_layers.h). */
#include "core/compress/half_layers.h"

#include "core/compress/operand.h"

#include <stdio.h>

enum { HALF = P2P_LAYER_F16 | P2P_LAYER_BF16 };

/* Sets the wire format (option vt) to `real` in every sparsifier that sends unquantised values and still has vt=auto,
 * which is stored as 0. Returns 1 if an option has changed. */
static int
narrow(const p2pi_codec *c, p2pi_real real)
{
    const p2pi_choice *first = &c->part[0];
    const bool sends_entries =
        first->member != NULL && first->member->sparsifier != NULL && c->part[1].member == NULL;
    int64_t *vt = sends_entries ? p2pi_choice_option(first, "vt", P2P_OPT_CHOICE) : NULL;
    int changed = vt != NULL && *vt == 0;

    if (changed)
        *vt = 1 + real;
    for (size_t i = 0; i < P2PI_OPERANDS_MAX && c->operand[i] != NULL; i++)
        changed |= narrow(c->operand[i], real);
    return changed;
}

/*
 * Rewrite the spec to send unquantised values in the layers' 16-bit format, if they all have the same one. If their
 * formats differ, identity becomes layers(identity), which narrows each layer separately.
 */
p2p_status
p2pi_narrow_spec(p2pi_layers layers, char *spec, size_t cap)
{
    unsigned format = layers.count > 0 ? HALF : 0, any = 0;
    p2pi_arena *arena;
    p2pi_codec *c;
    unsigned traits;
    p2p_status st = P2P_OK;

    for (size_t i = 0; i < layers.count; i++) {
        format &= layers.at[i].flags;
        any |= layers.at[i].flags & HALF;
    }
    if (format != any && layers.count <= P2PI_LAYERS_MAX) {
        st = p2pi_compressor_traits_of(spec, &traits);
        if (st == P2P_OK && (traits & P2PI_IDENTITY))
            snprintf(spec, cap, "layers(identity)");
    }
    if (format == 0)
        return st;
    P2P_TRY(p2pi_arena_new(&arena));
    st = p2pi_codec_open(&c, spec, NULL, arena);
    if (st == P2P_OK && narrow(c, format == P2P_LAYER_F16 ? P2PI_REAL_F16 : P2PI_REAL_BF16))
        p2pi_codec_format(c, spec, cap);
    p2pi_arena_destroy(&arena);
    return st;
}
