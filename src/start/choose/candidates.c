#include "start/choose/candidates.h"

#include "core/base/host.h"

#include <p2popt/unstable/choice.h>

enum { COMPLETE = 1, STAR = 2, EXPONENTIAL = 4, RING = 8, ONE_PEER = 16, GRAPHS = 5 };
enum { HUB = COMPLETE | STAR, GOSSIP = COMPLETE | EXPONENTIAL | RING };
static const char *const graphs[GRAPHS] = { "complete", "star", "exponential", "ring", "one-peer" };

/* Short names keep each row on one line. */
#define IF(name) P2PI_IF_##name
#define LAW(name) P2PI_LAW_##name
#define TRIAL P2PI_LAW_NONE, 0
#define BITS "qinf:bits=4"
#define PLAIN "identity"

enum {
    ANY_COMPRESSOR = IF(LOSSY) | IF(COARSE),
    ANY_GRADIENT = IF(NOISE) | IF(PROFILE),
    ANY_MINIMUM = IF(AVERAGE) | IF(NETWORK) | ANY_GRADIENT,
    ANY = P2PI_DEMANDS & ~(IF(PACED) | IF(PATIENT)),
    TRAINING = ANY_GRADIENT | ANY_COMPRESSOR,
    CENTRAL = IF(ROOT) | IF(WHOLE),
    CENTRAL_NEWTON = IF(HESSIAN) | IF(SMOOTH) | IF(STRONG) | IF(ROOT) | IF(RELIABLE),
    PROXIMAL_NEWTON = IF(HESSIAN) | IF(PROX) | IF(DOUBLE) | IF(ROOT) | IF(RELIABLE) | IF(FINITE),
    SERVER = IF(ROBUST) | IF(SERVER),
};

/* If candidates have equal estimates, the first one wins. */
static const p2pi_candidate table[] = {
    /* A minimum. */
    { IF(CONVEX), IF(PROX) | IF(LOSSY) | IF(PATIENT), GOSSIP, "acold", BITS, LAW(MOMENTUM), 1 },
    { IF(HESSIAN), ANY_COMPRESSOR, GOSSIP, "newton-tracking", "qinf:bits=8", LAW(NEWTON), 1 },
    { PROXIMAL_NEWTON, 0, HUB, "proximal-newton", PLAIN, LAW(NEWTON), 1 },
    { 0, IF(PROX) | TRAINING | IF(PATIENT), GOSSIP, "cold", BITS, LAW(GOSSIP), 1 },
    { IF(TREE), 0, GOSSIP, "tree-lbfgs", "", LAW(TREE), 1 },
    { IF(STRONG) | IF(WHOLE), 0, GOSSIP, "opapc", PLAIN, LAW(CHEBYSHEV), 1 },
    { IF(STRONG) | CENTRAL, 0, HUB, "nesterov", PLAIN, LAW(CENTRAL_MOMENTUM), 1 },
    { CENTRAL_NEWTON, 0, HUB, "newton-bag:p=1", "", TRIAL },
    { CENTRAL_NEWTON, ANY_COMPRESSOR, HUB, "newton-3pc", "sym-rank", TRIAL },
    { CENTRAL, TRAINING, HUB, "fedcomgate", BITS, TRIAL },
    { CENTRAL, ANY_GRADIENT, HUB, "scaffnew", "", TRIAL },
    { 0, IF(PROX) | ANY_GRADIENT, GOSSIP, "nids", "", TRIAL },
    { CENTRAL, TRAINING, HUB, "diana:optimiser=nesterov", BITS, TRIAL },
    { CENTRAL, TRAINING, STAR, "compose:estimator=shift,part=4,optimiser=nesterov,beta=0.5", "", TRIAL },
    { 0, IF(PROX) | TRAINING | IF(PATIENT), RING, "cold", "topk:k=10%+" BITS, TRIAL },
    { 0, IF(PROX) | ANY_GRADIENT | IF(PATIENT), RING, "dyna-cold", "", TRIAL },
    { IF(STRONG), 0, COMPLETE | RING, "msda", "", TRIAL },

    /* Minibatches, and neural networks. */
    { IF(TRAINS), IF(NETWORK) | IF(PROX) | IF(NOISE) | IF(LOSSY) | IF(PATIENT), GOSSIP, "acold", BITS, LAW(TRAINING),
      4 },
    { IF(NETWORK), TRAINING | IF(PATIENT), GOSSIP, "cold", BITS, LAW(LOCAL_GOSSIP), 1 },
    { IF(NETWORK) | CENTRAL, TRAINING, HUB, "local-sgd:tau=20,down=same", BITS, TRIAL },
    { IF(NETWORK) | CENTRAL, TRAINING, HUB, "adam:down=same", BITS, TRIAL },
    { IF(NETWORK) | IF(WHOLE), ANY_GRADIENT, HUB, "powersgd:step=0.3", "", TRIAL },
    { IF(NETWORK), TRAINING, GOSSIP, "choco:gossip=0.2,local=20", "topk:k=5%", TRIAL },
    { IF(NETWORK) | CENTRAL, ANY_GRADIENT | SERVER, HUB, "adam", "", TRIAL },
    { IF(NETWORK) | CENTRAL, ANY_GRADIENT, STAR, "3lc", "", TRIAL },
    { IF(NETWORK), TRAINING, EXPONENTIAL, "choco-opt", BITS, TRIAL },

    /* Rounds of a fixed time. */
    { IF(PACED) | IF(PROGRAM), IF(NETWORK) | TRAINING, HUB, "local-sgd", PLAIN, LAW(LOCAL_CORRECTED), 20 },
    { IF(PACED) | IF(CONVEX), TRAINING, HUB, "fedcomgate", PLAIN, LAW(LOCAL_CORRECTED), 20 },
    { IF(PACED) | IF(NETWORK), TRAINING, HUB, "diloco", PLAIN, LAW(LOCAL_CORRECTED), 20 },

    /* An average. */
    { IF(AVERAGE), TRAINING, GOSSIP, "choco-gossip", BITS, LAW(AVERAGE), 1 },
    { IF(AVERAGE), ANY_GRADIENT | IF(CHANGING), GOSSIP | ONE_PEER, "dgd:step=1", PLAIN, LAW(AVERAGE), 1 },

    /* A game. */
    { IF(GAME), IF(PROX) | TRAINING | IF(PATIENT), GOSSIP, "cold-vi", BITS, LAW(GOSSIP), 1 },
    { IF(GAME) | CENTRAL, IF(PROX) | IF(NOISE), HUB, "frb", PLAIN, LAW(CENTRAL), 1 },
    { IF(GAME) | CENTRAL, IF(PROX) | IF(NOISE), HUB, "extragradient", "", TRIAL },
    { IF(GAME), IF(PROX) | ANY_GRADIENT, GOSSIP, "cold-vi", PLAIN, TRIAL },
    { IF(GAME), IF(PROX) | ANY_GRADIENT, RING, "dyna-cold-vi", "", TRIAL },

    /* A compressor that needs a range. */
    { IF(RANGE), IF(NETWORK) | IF(PROX) | TRAINING | IF(PATIENT), GOSSIP, "dyna-cold", "", LAW(GOSSIP), 1 },
    { IF(RANGE) | IF(GAME), IF(PROX) | TRAINING | IF(PATIENT), GOSSIP, "dyna-cold-vi", "", LAW(GOSSIP), 1 },
    { IF(RANGE) | IF(AVERAGE), TRAINING, GOSSIP, "dyna-gossip", "", LAW(AVERAGE), 1 },

    /* Edges that change. No exact method has a proximal step. */
    { IF(CHANGING), TRAINING, GOSSIP, "cgt", BITS, LAW(TRACKING), 1 },
    { IF(CHANGING), ANY_GRADIENT, GOSSIP, "gt", PLAIN, LAW(TRACKING), 1 },
    { IF(CHANGING) | IF(NETWORK), TRAINING, GOSSIP, "choco:local=20", BITS, LAW(LOCAL_GOSSIP), 20 },
    { IF(CHANGING) | IF(AVERAGE) | IF(LOSSY), TRAINING, GOSSIP, "choco-gossip", BITS, LAW(AVERAGE), 1 },
    { IF(CHANGING) | IF(PROX), ANY_GRADIENT, GOSSIP, "dgd", PLAIN, LAW(GOSSIP), 1 },
    { IF(CHANGING) | IF(GAME), ANY_GRADIENT, GOSSIP, "gt-ogda", PLAIN, LAW(TRACKING), 1 },
    { IF(CHANGING) | IF(GAME) | IF(PROX), ANY_GRADIENT, GOSSIP, "d-eg", PLAIN, LAW(GOSSIP), 1 },
    { IF(PUSH), ANY, GOSSIP, "sgp", PLAIN, LAW(GOSSIP), 1 },

    /* A channel. The other methods would accumulate its noise. */
    { IF(CHANNEL) | IF(ROOT), IF(NETWORK) | TRAINING | SERVER, HUB, "allreduce", PLAIN, LAW(CENTRAL), 1 },
    { IF(CHANNEL) | IF(GAME), ANY & ~IF(PUSH), COMPLETE, "d-eg", PLAIN, LAW(GOSSIP), 1 },
    { IF(CHANNEL), ANY & ~(IF(PUSH) | IF(GAME)), COMPLETE, "dgd", PLAIN, LAW(GOSSIP), 1 },

    /* A robust aggregator. The other methods would accumulate its bias. */
    { IF(ROBUST), ANY_MINIMUM | ANY_COMPRESSOR, GOSSIP, "robust-choco", BITS, LAW(GOSSIP), 1 },
    { IF(ROBUST), ANY_MINIMUM | IF(CHANGING), GOSSIP, "robust-gossip", PLAIN, LAW(GOSSIP), 1 },
    { IF(ROBUST), ANY_MINIMUM | IF(CHANGING) | IF(PROX), GOSSIP, "dgd", PLAIN, LAW(GOSSIP), 1 },
    { SERVER, ANY_MINIMUM | IF(PROX), STAR, "gd", PLAIN, LAW(CENTRAL), 1 },
    { SERVER | IF(LOSSY) | IF(UNBIASED), ANY_MINIMUM | ANY_COMPRESSOR, STAR, "dqsgd", "", LAW(CENTRAL), 1 },
    { SERVER | IF(LOSSY), ANY_MINIMUM | ANY_COMPRESSOR, STAR, "ef-sgd", "", LAW(CENTRAL), 1 },
    { IF(ROBUST) | IF(GAME) | IF(ROOT), IF(PROX) | IF(NOISE) | SERVER, HUB, "seg-ra", PLAIN, LAW(CENTRAL), 1 },
    { IF(ROBUST) | IF(GAME), IF(PROX) | ANY_GRADIENT | IF(CHANGING), GOSSIP, "d-eg", PLAIN, LAW(GOSSIP), 1 },
};

/* A star ends if its root fails. A robust aggregator needs many neighbours. A program may send very long vectors. */
static unsigned
suitable_graphs(const p2pi_situation *self)
{
    const unsigned unsuitable =
        (self->flags & P2PI_IF_RELIABLE ? 0u : STAR) | (self->choice.nodes > P2PI_COMPLETE_NODES_MAX ? COMPLETE : 0u);

    if (self->flags & P2PI_IF_PACED)
        return COMPLETE;
    if (self->flags & P2PI_IF_ROBUST)
        return unsuitable & COMPLETE ? EXPONENTIAL : COMPLETE;
    if (self->flags & P2PI_IF_PROGRAM)
        return RING;
    return (self->choice.nodes <= 3 ? HUB : ~0u) & ~unsuitable;
}

static p2p_status
visit_graphs(const p2pi_situation *situation, const p2pi_candidate *c, p2pi_candidate_fn *visit, void *user)
{
    const unsigned suitable = c->graphs & suitable_graphs(situation);
    const unsigned chosen = suitable != 0 || situation->choice.nodes > P2PI_COMPLETE_NODES_MAX ? suitable : COMPLETE;

    if (!p2pi_situation_topology_is_free(situation))
        return visit(user, c, "");
    for (size_t i = 0; i < GRAPHS; i++)
        if (chosen >> i & 1)
            P2P_TRY(visit(user, c, graphs[i]));
    return P2P_OK;
}

p2p_status
p2pi_candidates_visit(const p2pi_situation *situation, p2pi_candidate_fn *visit, void *user)
{
    const unsigned flags = situation->flags;

    for (const p2pi_candidate *c = table; c < table + sizeof table / sizeof *table; c++)
        if ((c->needs & ~flags) == 0 && (flags & P2PI_DEMANDS & ~(c->needs | c->accepts)) == 0)
            P2P_TRY(visit_graphs(situation, c, visit, user));
    return P2P_OK;
}

/* ---- the list for programs */

typedef struct {
    p2p_candidate_fn *visit;
    void *user;
} listing;

static p2p_status
list(void *user, const p2pi_candidate *c, const char *topology)
{
    const listing *self = user;

    self->visit(self->user, c->method, c->compressor, topology);
    return P2P_OK;
}

p2p_status
p2p_swarm_candidates(const p2p_swarm *swarm, const p2p_choice *choice, const char *method, p2p_candidate_fn *visit,
                     void *user)
{
    const p2pi_candidate named = { .graphs = HUB | GOSSIP, .method = method, .compressor = "" };
    listing self = { visit, user };
    p2pi_situation situation;

    if (swarm == NULL || choice == NULL || visit == NULL)
        return p2pi_fail_null(__func__);
    P2P_TRY(p2pi_situation_find(&situation, swarm, choice));
    return method != NULL ? visit_graphs(&situation, &named, list, &self)
                          : p2pi_candidates_visit(&situation, list, &self);
}
