#include "choose/method_rules.h"

enum {
    SMALL_CONVEX = P2PI_IF_SMALL | P2PI_IF_CONVEX,
    COMPRESSOR = P2PI_IF_LOSSY | P2PI_IF_IDENTITY,
    NOT_PLAIN = P2PI_IF_PROX | P2PI_IF_BATCH | P2PI_IF_VECTORS, /* Newton's method and acceleration do not apply */
};

#define NEWTON                                                                                                       \
    "a convex model with at most 200 parameters needs few Newton rounds. "                                           \
    "Hessians can reveal all rows of a small site, and other methods reveal rows too"
#define ROBUST_ROOT "only the root of a star has enough vectors for a robust aggregator"
#define ROBUST_NONE                                                                                                  \
    "with this problem and compressor, every method would accumulate the bias of the robust aggregator: expected "   \
    "compressor identity, or aggregator mean"
#define COMPLETE .topology = "complete"
#define STAR .topology = "star"
#define RING .topology = "ring"

/* Settings that allow only few methods come first. The other rules are in the order of measured time. */
static const p2pi_method_rule rules[] = {
    { P2PI_IF_PROFILE, P2PI_IF_ROBUST, "cold", "a profile describes one vector per round", RING },
    { P2PI_IF_PUSH, 0, "sgp", .reason = "only push-sum accepts the weights of this directed graph" },
    { P2PI_IF_CHANNEL | P2PI_IF_ROOT, P2PI_IF_GAME | P2PI_IF_AVERAGE | P2PI_IF_PROX, "allreduce",
      "the channel adds the gradients of all nodes", STAR },
    { P2PI_IF_CHANNEL | P2PI_IF_GAME, 0, "d-eg", "this method for games does not accumulate the noise of the channel",
      COMPLETE },
    { P2PI_IF_CHANNEL, 0, "dgd", "plain gossip does not accumulate the noise of the channel", COMPLETE },
    { P2PI_IF_RANGE | P2PI_IF_ROBUST, 0, .reason = ROBUST_NONE },
    { P2PI_IF_RANGE | P2PI_IF_AVERAGE, 0, "dyna-gossip", "the compressor needs a range from the method", COMPLETE },
    { P2PI_IF_RANGE | P2PI_IF_GAME, 0, "dyna-cold-vi", "the compressor needs a range from the method", COMPLETE },
    { P2PI_IF_RANGE, 0, "dyna-cold", "the compressor needs a range from the method", COMPLETE },

    { P2PI_IF_ROBUST | P2PI_IF_GAME | P2PI_IF_ROOT, P2PI_IF_LOSSY, "seg-ra",
      "a root applies the robust aggregator to a game", STAR },
    { P2PI_IF_ROBUST | P2PI_IF_STAR, P2PI_IF_COMPLETE | P2PI_IF_GAME | P2PI_IF_AVERAGE | P2PI_IF_LOSSY, "gd",
      .reason = ROBUST_ROOT },
    { P2PI_IF_ROBUST | P2PI_IF_STAR | P2PI_IF_UNBIASED, P2PI_IF_COMPLETE | P2PI_IF_GAME | P2PI_IF_AVERAGE, "dqsgd",
      .reason = ROBUST_ROOT },
    { P2PI_IF_ROBUST | P2PI_IF_STAR, P2PI_IF_COMPLETE | P2PI_IF_GAME | P2PI_IF_AVERAGE, "ef-sgd",
      .reason = ROBUST_ROOT },
    { P2PI_IF_ROBUST | P2PI_IF_PROX, P2PI_IF_GAME | P2PI_IF_LOSSY, "dgd",
      "it has a proximal step and accepts a robust aggregator", COMPLETE },
    { P2PI_IF_ROBUST | P2PI_IF_LOSSY, P2PI_IF_GAME | P2PI_IF_PROX, "robust-choco",
      "it applies the robust aggregator to compressed messages", COMPLETE },
    { P2PI_IF_ROBUST, P2PI_IF_GAME | P2PI_IF_PROX, "robust-gossip",
      "it does not accumulate the errors that pass the robust aggregator", COMPLETE },
    { P2PI_IF_ROBUST, P2PI_IF_LOSSY, "d-eg",
      "this method for games does not accumulate the errors that pass the robust aggregator", COMPLETE },
    { P2PI_IF_ROBUST, 0, .reason = ROBUST_NONE },

    { P2PI_IF_AVERAGE | P2PI_IF_COMPLETE, P2PI_IF_LOSSY, "dgd:step=1",
      "one round on a complete graph gives the average", COMPLETE },
    { P2PI_IF_AVERAGE | P2PI_IF_SLOW, P2PI_IF_SMALL | P2PI_IF_CHANGING | P2PI_IF_IDENTITY, "choco-gossip",
      .reason = "long vectors are averaged over slow links" },
    { P2PI_IF_AVERAGE, P2PI_IF_LOSSY, "dgd:step=1", .reason = "plain gossip gives the average" },
    { P2PI_IF_AVERAGE, 0, "choco-gossip", "it gives the exact average from compressed messages", COMPLETE },

    { P2PI_IF_GAME | P2PI_IF_CHANGING, P2PI_IF_PROX, "gt-ogda",
      .reason = "the problem is a game, and the edges change" },
    { P2PI_IF_GAME | P2PI_IF_CHANGING, 0, "d-eg", .reason = "the problem is a game on a set, and the edges change" },
    { P2PI_IF_GAME, 0, "cold-vi", "the problem is a game", COMPLETE },

    { P2PI_IF_NETWORK | P2PI_IF_ROOT | P2PI_IF_UNLIKE, COMPRESSOR | P2PI_IF_VECTORS, "adam:up=qinf:bits=4,down=same",
      "a network is trained on shards that may differ", STAR, .batch = "16" },
    { P2PI_IF_NETWORK | P2PI_IF_ROOT | P2PI_IF_FAST, COMPRESSOR | P2PI_IF_VECTORS | P2PI_IF_FAULTS, "powersgd",
      "a network is trained over fast links", COMPLETE, .batch = "16" },
    { P2PI_IF_NETWORK | P2PI_IF_ROOT, COMPRESSOR | P2PI_IF_VECTORS, "local-sgd:tau=20,up=qinf:bits=4,down=same",
      "a network is trained on similar shards, so local steps save messages", STAR, .batch = "16" },
    { P2PI_IF_NETWORK, P2PI_IF_UNLIKE | P2PI_IF_FAST, "choco:local=20",
      "a network is trained by gossip on similar shards, so local steps save messages", COMPLETE,
      .compressor = "topk:k=5%", .batch = "16" },
    { P2PI_IF_NETWORK, 0, "choco", "a network is trained by gossip", COMPLETE, .batch = "16" },

    { P2PI_IF_CHANGING | P2PI_IF_PROX, 0, "dgd",
      .reason = "no exact method has a proximal step if the edges change" },
    { P2PI_IF_CHANGING | P2PI_IF_LOSSY, 0, "cgt",
      .reason = "compressed gradient tracking accepts edges that change" },
    { P2PI_IF_CHANGING, 0, "gt", .reason = "gradient tracking accepts edges that change" },
    { P2PI_IF_PROGRAM, 0, "cold", "the swarm has no data, so programs may bring functions that have only gradients",
      RING },

    { SMALL_CONVEX | P2PI_IF_PIECEWISE, NOT_PLAIN | P2PI_IF_MANY, "newton-tracking", NEWTON, COMPLETE,
      .compressor = "identity" },
    { SMALL_CONVEX | P2PI_IF_COMPLETE, NOT_PLAIN | P2PI_IF_MANY, "newton-tracking", NEWTON, COMPLETE,
      .compressor = "identity", .rounds = "100" },
    { SMALL_CONVEX | P2PI_IF_STAR | P2PI_IF_HARD, NOT_PLAIN | P2PI_IF_PIECEWISE | P2PI_IF_LOSSY | P2PI_IF_FAULTS,
      "newton-bag:p=1", NEWTON, .rounds = "100" },
    { SMALL_CONVEX, NOT_PLAIN | P2PI_IF_MANY | P2PI_IF_EASY, "newton-tracking", NEWTON, .rounds = "100" },
    { P2PI_IF_CONVEX | P2PI_IF_ROOT, NOT_PLAIN | P2PI_IF_LOSSY | P2PI_IF_FAST | P2PI_IF_FAULTS, "fedcomgate",
      "the model is convex, and local steps save messages on these links", STAR },
    { P2PI_IF_CONVEX | P2PI_IF_ROOT, NOT_PLAIN | P2PI_IF_LOSSY, "nesterov",
      "the model is convex, and all nodes can share one accelerated update", COMPLETE },
    { P2PI_IF_CONVEX | P2PI_IF_HARD, NOT_PLAIN | P2PI_IF_LOSSY | P2PI_IF_SLOW, "opapc",
      .reason = "L/mu is at least 100, so acceleration saves more time than compression" },

    { P2PI_IF_PROX, 0, "cold", "the problem needs a proximal step", COMPLETE },
    { P2PI_IF_BATCH, 0, "cold", "faster methods amplify the noise of minibatches", COMPLETE },
    { 0, 0, "cold", "it accepts compressed vectors on any fixed graph, and no faster method fits", COMPLETE },
};

const p2pi_method_rule *
p2pi_method_rule_for(const p2pi_situation *situation)
{
    const p2pi_method_rule *rule = rules;

    while (!p2pi_situation_matches(situation, rule->all, rule->none))
        rule++;
    return rule;
}
