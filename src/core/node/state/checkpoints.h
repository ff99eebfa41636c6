/*
 * Coordinated checkpointing: decides when a node saves its state, and which checkpoint it resumes from. A swarm can
 * resume exactly only from a round that all its nodes have saved, but a node can fail at any moment, so one file
 * per node is not enough.
 *
 * A checkpoint is "whole" if all nodes took part in its round, and "partial" otherwise. The last two of each kind are
 * kept. The swarm resumes from its newest round or the one before, and a node that is further behind rejoins it.
 *
 * This component is NULL if the node has no checkpoint folder.
 */
#ifndef P2PI_CHECKPOINTS_H
#define P2PI_CHECKPOINTS_H

#include "core/node/common/node_state.h"
#include "core/node/state/checkpoint_file.h"

typedef struct p2pi_checkpoints p2pi_checkpoints;

typedef struct {
    uint8_t bytes[32];
} p2pi_rows_digest;

/**
 * `settings` is the fingerprint of the settings that change the result.
 *
 * @return P2P_OK; P2P_EREFUSED: the files belong to another run; P2P_EIO: there is no file to resume from.
 */
p2p_status p2pi_checkpoints_open(p2pi_checkpoints **out, const p2pi_node_state *node, const p2p_node_config *config,
                                 uint64_t settings);

/** Make a component without a folder, for p2pi_checkpoints_write. NULL: no memory. */
p2pi_checkpoints *p2pi_checkpoints_new(const p2pi_node_state *node, uint64_t settings);

/**
 * Tag all later checkpoints with the digest of the node's data, and ignore existing files with a different one.
 *
 * @return P2P_OK, or P2P_EREFUSED if that rules out every existing file.
 */
p2p_status p2pi_checkpoints_bind(p2pi_checkpoints *self, const p2pi_rows_digest *digest);

/**
 * Register an array for the save or load that must follow. That call also reports any allocation failure, so the
 * result may be ignored. `self` is a p2pi_checkpoints.
 */
p2p_status p2pi_checkpoints_add(void *self, const char *name, void *data, size_t bytes);

/**
 * Returns true if a checkpoint is due after this round. `end` is the reason if the run is ending; after a failure,
 * advice on resuming is logged instead. A straggler that is about to skip `lag` rounds writes only the last periodic
 * checkpoint among them.
 */
bool p2pi_checkpoints_due(const p2pi_checkpoints *self, p2p_end end, uint32_t lag);
/** Write the arrays to this file. P2P_EIO, P2P_ENOMEM. */
p2p_status p2pi_checkpoints_write(p2pi_checkpoints *self, const char *path);
/** Returns the seconds since the last file was written, or NaN. self may be NULL. */
double p2pi_checkpoints_age(const p2pi_checkpoints *self);
/** Write the arrays to the folder. A failure is only logged. */
void p2pi_checkpoints_save(p2pi_checkpoints *self, bool whole);

/** Round of the newest checkpoint from which the node can resume; 0: it does not resume. */
uint32_t p2pi_checkpoints_newest(const p2pi_checkpoints *self);
/** Append two values to the start-up proposal, which describe the checkpoints of this node. */
void p2pi_checkpoints_propose(const p2pi_checkpoints *self, p2pi_numbers *own);
/**
 * Get the round at which the swarm begins from the agreed numbers. This is the newest round of any node, or the one
 * before it if that lets all nodes resume exactly. P2P_EREFUSED, P2P_EPROTO.
 */
p2p_status p2pi_checkpoints_choose(p2pi_checkpoints *self, uint32_t rank, const p2pi_numbers *agreed,
                                   uint32_t *round);
/**
 * Returns true if the node has a checkpoint after the chosen round of which the others do not know. A robust agreement
 * ignores the newest rounds, because they may be lies.
 */
bool p2pi_checkpoints_is_ahead(const p2pi_checkpoints *self, uint32_t round);
/** Returns true if the node has found a checkpoint of this round at its start. */
bool p2pi_checkpoints_has(const p2pi_checkpoints *self, uint32_t round);
/** Bytes of an array in the checkpoint of a round; 0: there is none. */
size_t p2pi_checkpoints_measure(const p2pi_checkpoints *self, uint32_t round, const char *name);
/** As p2pi_checkpoint_extract, from the newest checkpoint. Returns 0 if the node does not resume. */
size_t p2pi_checkpoints_extract(const p2pi_checkpoints *self, const char *name, void *out, size_t capacity);
/** Read the arrays from the checkpoint of a round. P2P_EIO: there is none. */
p2p_status p2pi_checkpoints_load(p2pi_checkpoints *self, uint32_t round);
/** Returns the round of the newest checkpoint that another release has written, or 0. self may be NULL. */
uint32_t p2pi_checkpoints_newest_foreign(const p2pi_checkpoints *self);
/** Returns the format of the checkpoint of a round if another release has written it, and otherwise 0. */
uint32_t p2pi_checkpoints_foreign_format(const p2pi_checkpoints *self, uint32_t round);
/** As p2pi_checkpoint_read, for the checkpoint of a round. */
p2p_status p2pi_checkpoints_read(const p2pi_checkpoints *self, uint32_t round, p2pi_stored_checkpoint *out);
/** The run continues from this round without p2pi_checkpoints_load, so it has nothing new to save there. */
void p2pi_checkpoints_continue(p2pi_checkpoints *self, uint32_t round);
/** Returns true if the loaded checkpoint was written while the edge to this neighbour was down. */
bool p2pi_checkpoints_lacks(const p2pi_checkpoints *self, size_t i);
/** Returns true if it was written while that edge was on standby. */
bool p2pi_checkpoints_had_standby(const p2pi_checkpoints *self, size_t i);

#endif
