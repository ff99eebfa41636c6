/*
 * The arithmetic of an averaging step: a compressed reduce-scatter followed by an all-gather. A node stores its
 * gradient only in compressed form, so that it can retransmit identical bytes.
 *
 *     hop 1    q_ik = C(g_ik + e_ik) goes to the owner of piece k
 *     hop 2    r_k = C(mean over i of q_ik + d_k) goes to all nodes
 *
 * In the one-hop variant, every node receives all q_ik and averages them itself. The error-feedback terms e and d
 * exist only for biased compressors.
 *
 * Each piece is sent as a record, which consists of a varint and the compressor's output. The varint is 0 if the
 * layer is unused, 1 if all entries are zero, 2 if any entry is not finite, and otherwise 2 plus the length in bytes.
 */
#ifndef P2PI_SLICES_H
#define P2PI_SLICES_H

#include "averager/slicing.h"

typedef struct p2pi_slices p2pi_slices;

/** The memory is that of the arena. The slicing is borrowed. */
p2p_status p2pi_slices_new(p2pi_slices **out, const p2pi_slicing *slicing, size_t rank, int hops, uint64_t seed,
                           p2pi_arena *arena);
/** Choose the owners. is_member has an entry for each rank, and includes this node. */
void p2pi_slices_assign(p2pi_slices *self, const uint8_t *is_member);

/** The arguments are valid, and the layer was not put. */
void p2pi_slices_put(p2pi_slices *self, uint64_t step, size_t layer, p2p_view gradient);
/** The layers that were not put are unused in this step. */
void p2pi_slices_complete(p2pi_slices *self);
bool p2pi_slices_has_layer(const p2pi_slices *self, size_t layer);
bool p2pi_slices_has_page(const p2pi_slices *self, size_t page);
/** Forget the layers that were put. If there were any, the errors become 0. */
void p2pi_slices_discard(p2pi_slices *self);
void p2pi_slices_forget_errors(p2pi_slices *self);

/** Write the records of a page for a member, in the first hop. */
void p2pi_slices_write_own(const p2pi_slices *self, size_t page, size_t receiver, p2pi_writer *out);
/** Borrow the records of a member from the first hop. P2P_EPROTO. */
p2p_status p2pi_slices_read_own(p2pi_slices *self, size_t page, size_t sender, p2pi_reader in);

/** With two hops: average the slice of this node, and write its records. P2P_EPROTO. */
p2p_status p2pi_slices_write_mean(p2pi_slices *self, uint64_t step, size_t page, p2pi_writer *out);
/** Copy the records of an owner. P2P_EPROTO. */
p2p_status p2pi_slices_read_mean(p2pi_slices *self, size_t page, size_t owner, p2pi_reader in);

/** The step counts. Update the errors, and accept the layers of the next step. */
void p2pi_slices_commit(p2pi_slices *self, uint64_t step);
/** As p2p_averager_get, after the commit of this step. */
p2p_status p2pi_slices_get(const p2pi_slices *self, uint64_t step, size_t layer, p2p_vec mean, int *is_used);

#endif
