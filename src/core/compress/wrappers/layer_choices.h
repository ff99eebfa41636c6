/* Layers that have their own compressor, as in "(0/2=topk:k=1%;*.bias=identity)". */
#ifndef P2PI_LAYER_CHOICES_H
#define P2PI_LAYER_CHOICES_H

#include "core/compress/layered_spec.h"

/**
 * Get the spec of the first choice that names layer i, by its number or by a pattern of its name. The text is empty
 * if there is none. If layers.at is NULL, the layers have no names.
 *
 * @return P2P_OK; P2P_EINVAL: a choice is malformed, or names no layer.
 */
p2p_status p2pi_layer_choice(const char *choices, p2pi_layers layers, size_t i, char *text, size_t cap);

#endif
