/* The settings that are worth a trial. p2popt tune begins its search with them. */
#include "base/host.h"
#include "choose/situation.h"

#include <string.h>

enum { COMPLETE = 1, STAR = 2, EXPONENTIAL = 4, RING = 8, ONE_PEER = 16, GRAPHS = 5 };
enum { HUB = COMPLETE | STAR, GOSSIP = COMPLETE | EXPONENTIAL | RING };
static const char *const graphs[GRAPHS] = { "complete", "star", "exponential", "ring", "one-peer" };

/* A round cannot be interrupted, and a Newton round takes a time of the order dim^3. */
enum { NEWTON_DIM_MAX = 400 };
enum { NO_MINIMUM = P2PI_IF_AVERAGE | P2PI_IF_GAME, NOT_SMOOTH = NO_MINIMUM | P2PI_IF_NETWORK | P2PI_IF_ROBUST };

typedef struct {
    unsigned all, none; /* as in p2pi_method_rule */
    unsigned graphs;    /* that are tried if the topology is free */
    const char *method, *compressor;
} candidate;

#define BITS "qinf:bits=4"

static const candidate table[] = {
    { P2PI_IF_CONVEX, NOT_SMOOTH | P2PI_IF_FAULTS, HUB, "newton-bag:p=1", "" },
    { P2PI_IF_CONVEX, NOT_SMOOTH, GOSSIP, "newton-tracking", "identity" },
    { P2PI_IF_CONVEX, NOT_SMOOTH, GOSSIP, "newton-tracking", BITS },
    { P2PI_IF_CONVEX, NOT_SMOOTH | P2PI_IF_FAULTS, HUB, "newton-3pc", "sym-rank" },
    { 0, NOT_SMOOTH, HUB, "nesterov", "" },
    { 0, NOT_SMOOTH, HUB, "fedcomgate", BITS },
    { 0, NOT_SMOOTH, HUB, "scaffnew", "" },
    { 0, NOT_SMOOTH, GOSSIP, "opapc", "" },
    { 0, NOT_SMOOTH, GOSSIP, "cold", BITS },
    { 0, NOT_SMOOTH, GOSSIP, "nids", "" },
    { 0, NOT_SMOOTH, HUB, "diana:optimiser=nesterov", BITS },
    { 0, NOT_SMOOTH, STAR, "compose:estimator=shift,part=4,optimiser=nesterov,beta=0.5", "" },
    { 0, NOT_SMOOTH, RING, "cold", "topk:k=10%+" BITS },
    { 0, NOT_SMOOTH, RING, "dyna-cold", "" },
    { 0, NOT_SMOOTH | P2PI_IF_FAST, COMPLETE | RING, "msda", "" },
    { P2PI_IF_CHANGING, NOT_SMOOTH, GOSSIP, "cgt", BITS },

    { P2PI_IF_NETWORK, P2PI_IF_ROBUST, HUB, "local-sgd:tau=20,down=same", BITS },
    { P2PI_IF_NETWORK, P2PI_IF_ROBUST, HUB, "fedcomgate:tau=20", BITS },
    { P2PI_IF_NETWORK, P2PI_IF_ROBUST, HUB, "adam:down=same", BITS },
    { P2PI_IF_NETWORK, P2PI_IF_ROBUST, HUB, "powersgd:step=0.3", "" },
    { P2PI_IF_NETWORK, P2PI_IF_ROBUST, GOSSIP, "choco:gossip=0.2,local=20", "topk:k=5%" },
    { P2PI_IF_NETWORK, 0, HUB, "adam", "" },
    { P2PI_IF_NETWORK, P2PI_IF_ROBUST, STAR, "3lc", "" },
    { P2PI_IF_NETWORK, P2PI_IF_ROBUST, EXPONENTIAL, "choco-opt", BITS },

    { P2PI_IF_AVERAGE, 0, GOSSIP | ONE_PEER, "dgd:step=1", "" },
    { P2PI_IF_AVERAGE, P2PI_IF_ROBUST, GOSSIP, "choco-gossip", BITS },

    { P2PI_IF_GAME, P2PI_IF_ROBUST, HUB, "frb", "" },
    { P2PI_IF_GAME, P2PI_IF_ROBUST, HUB, "extragradient", "" },
    { P2PI_IF_GAME, P2PI_IF_ROBUST, GOSSIP, "cold-vi", BITS },
    { P2PI_IF_GAME, P2PI_IF_ROBUST, GOSSIP, "cold-vi", "identity" },
    { P2PI_IF_GAME, P2PI_IF_ROBUST, RING, "dyna-cold-vi", "" },

    { P2PI_IF_ROBUST, P2PI_IF_GAME, COMPLETE, "robust-gossip", "" },
    { P2PI_IF_ROBUST, P2PI_IF_GAME, COMPLETE, "robust-choco", BITS },
    { P2PI_IF_ROBUST, P2PI_IF_GAME, COMPLETE, "dgd", "" },
    { P2PI_IF_ROBUST | P2PI_IF_GAME, 0, COMPLETE, "d-eg", "" },
};

typedef struct {
    p2pi_situation situation;
    p2p_candidate_fn *visit;
    void *user;
} listing;

/* A star ends if its root fails. A robust aggregator needs many neighbours. */
static unsigned
suitable_graphs(const p2pi_situation *self)
{
    if (self->flags & P2PI_IF_ROBUST)
        return COMPLETE;
    if (self->choice.nodes <= 3)
        return self->flags & P2PI_IF_FAULTS ? COMPLETE : HUB;
    return ~((self->flags & P2PI_IF_FAULTS ? STAR : 0u) | (self->flags & P2PI_IF_MANY ? COMPLETE : 0u));
}

static void
visit_graphs(const listing *self, unsigned wanted, const char *method, const char *compressor)
{
    const unsigned suitable = wanted & suitable_graphs(&self->situation),
                   chosen = suitable != 0 ? suitable : COMPLETE;

    if (!p2pi_situation_topology_is_free(&self->situation)) {
        self->visit(self->user, method, compressor, "");
        return;
    }
    for (size_t i = 0; i < GRAPHS; i++)
        if (chosen >> i & 1)
            self->visit(self->user, method, compressor, graphs[i]);
}

static void
visit_table(const listing *self)
{
    const int large = self->situation.dim > NEWTON_DIM_MAX;

    for (const candidate *c = table; c < table + sizeof table / sizeof *table; c++)
        if (p2pi_situation_matches(&self->situation, c->all, c->none) &&
            !(large && strncmp(c->method, "newton", 6) == 0))
            visit_graphs(self, c->graphs, c->method, c->compressor);
}

p2p_status
p2p_swarm_candidates(const p2p_swarm *swarm, const p2p_choice *choice, const char *method, p2p_candidate_fn *visit,
                     void *user)
{
    listing self = { .visit = visit, .user = user };
    p2p_status st;

    if (swarm == NULL || choice == NULL || visit == NULL)
        return p2pi_fail_null(__func__);
    if ((st = p2pi_situation_find(&self.situation, swarm, choice)) != P2P_OK)
        return st;
    if (method != NULL)
        visit_graphs(&self, HUB | GOSSIP, method, "");
    else
        visit_table(&self);
    return P2P_OK;
}
