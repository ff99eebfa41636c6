/*
 * After a change of members or a mismatch, the nodes of gossip-lbfgs restart from a common point: the one with the
 * most trips behind it, or else the first one that they read. Its message also has x_0 and the learnt diagonal, which
 * a restarted process lacks. If it turns out that all nodes still have the same model, they keep it.
 */
#ifndef P2PI_RESTART_POINT_H
#define P2PI_RESTART_POINT_H

#include "core/lbfgs/shared_model.h"

/** What belongs to a point, besides the vectors of the model. */
typedef struct {
    uint32_t trips;
    uint32_t rank;   /* of the last sketch */
    uint32_t digest; /* of the model that this node and all that it has heard of still have; 0: there is none */
} p2pi_point_history;

/** Returns the length of a message. */
size_t p2pi_restart_point_bytes(const p2pi_shared_model *model);
/** Encode the model's point. Returns the length. */
size_t p2pi_restart_point_write(const p2pi_shared_model *model, p2pi_point_history history, uint8_t *out);
/**
 * Replace the model's point and its history by those of a message, if that has more trips or `is_first` is set.
 * The digest becomes 0 unless both have the same.
 * P2P_EPROTO: the message is invalid, and nothing has changed.
 */
p2p_status p2pi_restart_point_read(p2pi_shared_model *model, p2pi_point_history *history, bool is_first,
                                   p2pi_field_reader in);

#endif
