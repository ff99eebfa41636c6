/*
 * Byzantine attacks for testing a swarm. A vector attack computes what to send from the vectors that the attacker
 * knows.
 */
#ifndef P2PI_ATTACK_H
#define P2PI_ATTACK_H

#include <p2popt/option.h>
#include <p2popt/status.h>
#include <p2popt/vector.h>
#include <stddef.h>
#include <stdint.h>

/** The inputs of an attack on one vector for one receiver. All vectors have the same shape. */
typedef struct {
    p2p_view own;  /* the vector that the node would send if it were honest */
    size_t honest; /* number of honest vectors. dissensus: only the neighbours of the receiver count */
    const p2p_view *vectors;
    const double *weights;   /* dissensus, drift: the weights of these vectors at the receiver */
    p2p_view target;         /* dissensus, drift: the vector of the receiver */
    double attacker_weight;  /* dissensus: the weight of all Byzantine nodes at the receiver */
    size_t nodes, attackers; /* alie:z=auto: all nodes and Byzantine nodes of the swarm */
    uint32_t receiver;       /* equivocate */
    uint64_t seed;           /* noise: the draws depend on seed, node and round */
    uint32_t node, round;
    p2p_view optimum; /* drift: of the honest nodes, of any type. No data: 0 stands in for it */
    p2p_view push;    /* worst: the direction in which to pull the model, with the length 1 */
    bool gradients;   /* drift, worst: the vectors are gradients, not models */
    p2p_view model;   /* drift: the point of these gradients. No data: it is unknown */
    uint32_t kind;    /* step-rule: the position of this vector among those of the method, as in p2p_passing */
} p2pi_attack_scene;

/** At most one attack on vectors, and any attacks on control messages. */
typedef struct p2pi_attack p2pi_attack;

/** The place at which an attack acts. */
typedef enum {
    P2PI_TACTIC_NONE,
    P2PI_TACTIC_VALUE,   /* the vector, before it is encoded: p2pi_attack_apply */
    P2PI_TACTIC_DATA,    /* the labels, from which the node computes honestly */
    P2PI_TACTIC_NAN,     /* the first real in the encoded bytes */
    P2PI_TACTIC_SILENT,  /* no message is sent */
    P2PI_TACTIC_REPLAY,  /* the first vector is sent instead of every later one */
    P2PI_TACTIC_GARBAGE, /* random bytes are sent instead of the encoded ones */
    /* control messages (forgery.h) */
    P2PI_TACTIC_STOP,
    P2PI_TACTIC_SKIP,
    P2PI_TACTIC_BYE,
    P2PI_TACTIC_SMOOTHNESS,
    P2PI_TACTIC_LINK_STATE,
    P2PI_TACTIC_FLAPPING,
    P2PI_TACTIC_RESYNC,
    P2PI_TACTIC_POST,
    P2PI_TACTICS
} p2pi_tactic;

/** The option of the attack false-post. */
enum {
    P2PI_FORGE_HIDE,
    P2PI_FORGE_NOISE,
    P2PI_FORGE_SPLIT,
    P2PI_FORGE_NAN,
    P2PI_FORGE_SHORT,
    P2PI_FORGE_LONG,
    P2PI_FORGE_MODEL,
    P2PI_FORGE_OBJECT,
    P2PI_FORGE_SILENT,
    P2PI_FORGE_ANCHOR
};

/** Entry i of the list of attacks, or NULL after the last one. */
const p2p_component_info *p2pi_attack_entry(size_t i);

/** Parse specs that are joined by "+", such as "stop+sign-flip:scale=5". P2P_EPARSE, P2P_EINVAL, P2P_ENOMEM. */
p2p_status p2pi_attack_new(p2pi_attack **out, const char *spec);
void p2pi_attack_destroy(p2pi_attack **self);

/** Compute the vector that the node sends. P2P_EINVAL: the scene lacks an input of the attack. */
p2p_status p2pi_attack_apply(const p2pi_attack *self, const p2pi_attack_scene *scene, p2p_vec out);

/** The place of the attack on vectors. */
p2pi_tactic p2pi_attack_tactic(const p2pi_attack *self);
/** The value of the one option of an attack on control messages. NaN: this attack is not selected. */
double p2pi_attack_control(const p2pi_attack *self, p2pi_tactic tactic);
/** The nodes whose vectors the scene must have. */
enum {
    P2PI_SEES_NOTHING,
    P2PI_SEES_ALL,
    P2PI_SEES_NEAR,
    P2PI_SEES_OPTIMUM, /* all nodes, their weights at the receiver, and the optimum */
    P2PI_SEES_ORIGIN   /* the same, but with the initial point in place of the optimum */
};
int p2pi_attack_sees(const p2pi_attack *self);
/** Returns true if the scene must have a push. */
bool p2pi_attack_pushes(const p2pi_attack *self);
/** Returns true if the attack sends different vectors to different receivers. */
bool p2pi_attack_divides(const p2pi_attack *self);
/** For the attack nan: write its value as a real of this type. */
void p2pi_attack_poison(const p2pi_attack *self, p2p_dtype type, uint8_t *bytes);

#endif
