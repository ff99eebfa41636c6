/*
 * Common code for compressors that apply a linear map to a few reals, and a second map to decode them. If all nodes
 * share the map, the messages are all-reducible and collective execution is a single sum. A second sum is needed when
 * some of the reals depend on the result of the first.
 */
#ifndef P2PI_PROJECTION_H
#define P2PI_PROJECTION_H

#include "core/compress/frames/reals_frame.h"

typedef struct p2pi_projection p2pi_projection;

/** The maps. Entries and reals are doubles. */
typedef struct {
    void (*project)(p2pi_projection *self, const p2p_message_context *env, const double *x, double *out);
    void (*restore)(p2pi_projection *self, const p2p_message_context *env, const double *in, double *y);
    /** The last `late` reals, from x and from the others, which are those of the message. NULL: there are none. */
    void (*project_late)(p2pi_projection *self, const p2p_message_context *env, const double *x, double *reals);
    /**
     * Error feedback, or NULL for none. `gather` merges the sent or summed reals with the memory before they are
     * decoded, and `settle` then subtracts the decoded vector from the memory.
     */
    void (*gather)(p2pi_projection *self, double *reals);
    void (*settle)(p2pi_projection *self, const p2p_message_context *env, const double *restored);
    /** As project, but from entries of either type, which saves their copy in a message. May be NULL. */
    void (*project_entries)(p2pi_projection *self, const p2p_message_context *env, p2p_view x, double *out);
} p2pi_projection_vt;

/**
 * The first member of a codec's work. Its `open` fills vt, late and the frame, and then calls p2pi_projection_open.
 */
struct p2pi_projection {
    const p2pi_projection_vt *vt;
    p2p_vector_shape shape;
    unsigned comp;
    p2pi_reals_frame frame;
    size_t late;       /* of frame.count */
    double *x, *reals; /* dim; frame.count */
    p2p_vec value;
};

/** Complete c->info. Only maps with the trait P2P_COMPRESSOR_SHARED get collective stages. */
void p2pi_projection_open(p2pi_codec *c, p2pi_arena *arena);

extern const p2pi_scheme p2pi_projection_scheme;

#endif
