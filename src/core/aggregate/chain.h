/* A parsed aggregator spec: a chain of pre-aggregators followed by one aggregator, as in "nnm|trimmed-mean:f=1". */
#ifndef P2PI_CHAIN_H
#define P2PI_CHAIN_H

#include "core/aggregate/rule.h"
#include "core/base/arena.h"

enum { P2PI_CHAIN_MAX = 4, P2PI_CHAIN_TEXT = 512 };

typedef struct {
    const p2pi_aggregator_vt *vt;
    void *param;
    size_t f; /* maximum number of Byzantine vectors; 0 without the option */
} p2pi_chain_member;

typedef struct {
    p2pi_chain_member member[P2PI_CHAIN_MAX];
    size_t count;
    char spec[P2PI_CHAIN_TEXT]; /* canonical */
} p2pi_chain;

/** Parse into members whose parameters live in the arena. P2P_EPARSE, P2P_EINVAL, P2P_ENOMEM. */
p2p_status p2pi_chain_parse(p2pi_chain *chain, p2pi_arena *arena, const char *spec);

/** Returns f of a member after some vectors have been refused. */
size_t p2pi_chain_attackers(const p2pi_chain_member *member, size_t refused);

/** Rows behind a member. */
size_t p2pi_chain_outputs(const p2pi_chain_member *member, size_t rows);

/** Whether every member can work on what reaches it; returns status, with the message, if one cannot. */
p2p_status p2pi_chain_check(const p2pi_chain *chain, p2p_status status, size_t rows, bool own, size_t refused);

#endif
