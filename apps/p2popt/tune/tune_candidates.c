#include "tune/tune_candidates.h"

#include "common/method_choice.h"
#include "common/swarm_arguments.h"

#include <string.h>

enum { COMPLETE = 1, STAR = 2, EXPONENTIAL = 4, RING = 8, ONE_PEER = 16, GRAPHS = 5 };
enum { HUB = COMPLETE | STAR, GOSSIP = COMPLETE | EXPONENTIAL | RING };
static const char *const graphs[GRAPHS] = { "complete", "star", "exponential", "ring", "one-peer" };

/* A round cannot be interrupted, and a Newton round takes a time of the order dim^3. */
enum { NEWTON_DIM_MAX = 400 };
enum { NO_MINIMUM = P2P_IF_AVERAGE | P2P_IF_GAME, NOT_SMOOTH = NO_MINIMUM | P2P_IF_NETWORK | P2P_IF_ROBUST };

typedef struct {
    unsigned all, none; /* as in p2pi_method_rule */
    unsigned graphs;    /* that are tried if the topology is free */
    const char *method, *compressor;
} candidate;

#define BITS "qinf:bits=4"

static const candidate table[] = {
    { P2P_IF_CONVEX, NOT_SMOOTH | P2P_IF_FAULTS, HUB, "newton-bag:p=1", "" },
    { P2P_IF_CONVEX, NOT_SMOOTH, GOSSIP, "newton-tracking", "identity" },
    { P2P_IF_CONVEX, NOT_SMOOTH, GOSSIP, "newton-tracking", BITS },
    { P2P_IF_CONVEX, NOT_SMOOTH | P2P_IF_FAULTS, HUB, "newton-3pc", "sym-rank" },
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
    { 0, NOT_SMOOTH | P2P_IF_FAST, COMPLETE | RING, "msda", "" },
    { P2P_IF_CHANGING, NOT_SMOOTH, GOSSIP, "cgt", BITS },

    { P2P_IF_NETWORK, P2P_IF_ROBUST, HUB, "local-sgd:tau=20,down=same", BITS },
    { P2P_IF_NETWORK, P2P_IF_ROBUST, HUB, "fedcomgate:tau=20", BITS },
    { P2P_IF_NETWORK, P2P_IF_ROBUST, HUB, "adam:down=same", BITS },
    { P2P_IF_NETWORK, P2P_IF_ROBUST, HUB, "powersgd:step=0.3", "" },
    { P2P_IF_NETWORK, P2P_IF_ROBUST, GOSSIP, "choco:gossip=0.2,local=20", "topk:k=5%" },
    { P2P_IF_NETWORK, 0, HUB, "adam", "" },
    { P2P_IF_NETWORK, P2P_IF_ROBUST, STAR, "3lc", "" },
    { P2P_IF_NETWORK, P2P_IF_ROBUST, EXPONENTIAL, "choco-opt", BITS },

    { P2P_IF_AVERAGE, 0, GOSSIP | ONE_PEER, "dgd:step=1", "" },
    { P2P_IF_AVERAGE, P2P_IF_ROBUST, GOSSIP, "choco-gossip", BITS },

    { P2P_IF_GAME, P2P_IF_ROBUST, HUB, "frb", "" },
    { P2P_IF_GAME, P2P_IF_ROBUST, HUB, "extragradient", "" },
    { P2P_IF_GAME, P2P_IF_ROBUST, GOSSIP, "cold-vi", BITS },
    { P2P_IF_GAME, P2P_IF_ROBUST, GOSSIP, "cold-vi", "identity" },
    { P2P_IF_GAME, P2P_IF_ROBUST, RING, "dyna-cold-vi", "" },

    { P2P_IF_ROBUST, P2P_IF_GAME, COMPLETE, "robust-gossip", "" },
    { P2P_IF_ROBUST, P2P_IF_GAME, COMPLETE, "robust-choco", BITS },
    { P2P_IF_ROBUST, P2P_IF_GAME, COMPLETE, "dgd", "" },
};

typedef struct {
    const tune_request *request;
    const tune_goal *goal;
    candidate_fn *visit;
    void *user;
    unsigned situation;
    tune_choice automatic; /* of --method auto */
} listing;

/* A star ends if its root fails. A robust aggregator needs many neighbours. */
static unsigned
suitable_graphs(const listing *self)
{
    if (self->situation & P2P_IF_ROBUST)
        return COMPLETE;
    if (self->request->nodes <= 3)
        return self->situation & P2P_IF_FAULTS ? COMPLETE : HUB;
    return ~((self->situation & P2P_IF_FAULTS ? STAR : 0u) | (self->situation & P2P_IF_MANY ? COMPLETE : 0u));
}

/* The compressors of the user replace the given one. */
static void
visit_compressors(const listing *self, tune_choice choice)
{
    const named_specs *named = &self->request->compressors;

    if (!(self->goal->smoothness > 0) && !(self->situation & (P2P_IF_AVERAGE | P2P_IF_NETWORK)))
        tune_choice_guess_step(&choice);
    if (named->count == 0)
        self->visit(self->user, &choice);
    for (size_t i = 0; i < named->count; i++) {
        choice.compressor = text_from(named->spec[i]);
        self->visit(self->user, &choice);
    }
}

static void
visit_graphs(const listing *self, unsigned wanted, const char *method, const char *compressor)
{
    tune_choice choice = { text_from(method), text_from(compressor), self->automatic.topology,
                           .batch = self->automatic.batch };

    if (swarm_arguments_given("topology") || swarm_arguments_given("mixing")) {
        visit_compressors(self, choice);
        return;
    }
    wanted = wanted & suitable_graphs(self) ? wanted & suitable_graphs(self) : COMPLETE;
    for (size_t i = 0; i < GRAPHS; i++)
        if (wanted >> i & 1) {
            choice.topology = text_from(graphs[i]);
            visit_compressors(self, choice);
        }
}

static void
visit_named(const listing *self)
{
    static const char *const compressors[] = { "", "identity", BITS, "topk:k=10%", "sign" };
    const named_specs *named = &self->request->methods;

    for (size_t c = 0; c < sizeof compressors / sizeof *compressors; c++)
        for (size_t m = 0; m < named->count; m++)
            visit_graphs(self, HUB | GOSSIP, named->spec[m], compressors[c]);
}

static void
visit_table(const listing *self)
{
    const int large = p2p_objective_dim(self->goal->objective) > NEWTON_DIM_MAX;

    visit_compressors(self, self->automatic);
    for (const candidate *c = table; c < table + sizeof table / sizeof *table; c++)
        if ((self->situation & c->all) == c->all && !(self->situation & c->none) &&
            !(large && strncmp(c->method, "newton", 6) == 0))
            visit_graphs(self, c->graphs, c->method, c->compressor);
}

static p2p_status
ask_rules(listing *self)
{
    method_choice choice = { .rules.transport = self->request->transport };
    p2p_swarm *swarm;
    p2p_status st = tune_choice_swarm(&self->automatic, self->request->swarm, &swarm);

    if (st == P2P_OK && (st = method_choice_apply(&choice, swarm, self->request->nodes, self->goal->first)) == P2P_OK)
        self->automatic =
            (tune_choice){ text_from(p2p_swarm_get(swarm, "method")), text_from(p2p_swarm_get(swarm, "compressor")),
                           text_from(p2p_swarm_get(swarm, "topology")),
                           .batch = text_from(p2p_swarm_get(swarm, "batch")) };
    self->situation = choice.rules.situation;
    p2p_swarm_destroy(&swarm);
    return st;
}

p2p_status
tune_candidates(const tune_request *request, const tune_goal *goal, candidate_fn *visit, void *user)
{
    listing self = { .request = request, .goal = goal, .visit = visit, .user = user };
    const p2p_status st = ask_rules(&self);

    if (st == P2P_OK && request->methods.count > 0)
        visit_named(&self);
    else if (st == P2P_OK)
        visit_table(&self);
    return st;
}
