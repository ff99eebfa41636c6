/*
 * Schemes that are a linear map to a few reals, shared by all nodes, and one back: what is sent adds up, so
 * collective execution is one sum of reals; and one more where some reals depend on the sum of the others.
 */
#ifndef P2PI_PROJECTION_H
#define P2PI_PROJECTION_H

#include "core/compress/frames/reals_frame.h"

typedef struct p2pi_projection p2pi_projection;

/** The maps. Entries and reals are doubles. */
typedef struct {
    void (*project)(p2pi_projection *self, const p2p_env *env, const double *x, double *out);
    void (*restore)(p2pi_projection *self, const p2p_env *env, const double *in, double *y);
    /** The last `late` reals, from x and from the others, which are those of the message. NULL: there are none. */
    void (*project_late)(p2pi_projection *self, const p2p_env *env, const double *x, double *reals);
    /**
     * Memory: what travels or was summed becomes what is restored from; then what was restored is taken off. NULL:
     * none.
     */
    void (*gather)(p2pi_projection *self, double *reals);
    void (*settle)(p2pi_projection *self, const p2p_env *env, const double *restored);
    /** As project, but from entries of either type, which saves their copy in a message. May be NULL. */
    void (*project_entries)(p2pi_projection *self, const p2p_env *env, p2p_view x, double *out);
} p2pi_projection_vt;

/** The first member of a codec's work. Its `open` fills vt, late and the frame, and then calls p2pi_projection_open. */
struct p2pi_projection {
    const p2pi_projection_vt *vt;
    p2p_shape shape;
    unsigned comp;
    p2pi_reals_frame frame;
    size_t late;       /* of frame.count */
    double *x, *reals; /* dim; frame.count */
    p2p_vec value;
};

/** Complete c->info. Only maps with the trait P2P_SHARED get collective stages. */
void p2pi_projection_open(p2pi_codec *c, p2pi_arena *arena);

extern const p2pi_scheme p2pi_projection_scheme;

#endif
