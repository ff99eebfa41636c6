/* The all-reduce stages of lhc. */
#ifndef P2PI_LHC_COLLECTIVE_H
#define P2PI_LHC_COLLECTIVE_H

#include "catalogue/compressors/wrappers/lhc_cells.h"

void p2pi_lhc_set_stages(p2pi_codec *c, const p2pi_lhc *w);
p2p_status p2pi_lhc_emit(p2pi_codec *c, size_t stage, p2p_view x, const p2p_message_context *env, uint8_t *buf);
p2p_status p2pi_lhc_absorb(p2pi_codec *c, size_t stage, const p2p_message_context *env, const uint8_t *buf);
p2p_status p2pi_lhc_finish(p2pi_codec *c, const p2p_message_context *env, p2p_vec y, p2p_vec residual);

#endif
