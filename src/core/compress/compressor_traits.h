/*
 * Compressor traits that follow from the spec alone. Those that depend on the shape are in the compressor's
 * constants.
 */
#ifndef P2PI_COMPRESSOR_TRAITS_H
#define P2PI_COMPRESSOR_TRAITS_H

#include <p2popt/compressor.h>
#include <p2popt/unstable/spec_traits.h>

/** A spec has the traits of its outermost row. A pipeline has those of its first part. */
enum {
    P2PI_IDENTITY = 1,      /* a message is the vector itself. An option or a second part removes this trait */
    P2PI_LAYERWISE = 2,     /* it applies its operand to each layer */
    P2PI_SCALES = 4,        /* it multiplies its operand by a factor */
    P2PI_NEEDS_ROWS = 8,    /* it compresses a matrix. The option rows removes this trait */
    P2PI_UNCORRELATED = 16, /* the errors of different entries are uncorrelated */
    P2PI_WEIGHS = 32,       /* it adapts to weights of the entries, and has the options of steps */
    P2PI_HAS_LAYERWISE = 64 /* no row has it: the spec or one of its operands is P2PI_LAYERWISE */
};

unsigned p2pi_compressor_traits(const p2p_compressor *self);

/** Get the traits without a shape. The errors are those of p2p_compressor_new. */
p2p_status p2pi_compressor_traits_of(const char *spec, unsigned *traits);

/** As p2p_spec_parse. */
p2p_status p2pi_compressor_parse(const char *text, p2p_spec *out);

#endif
