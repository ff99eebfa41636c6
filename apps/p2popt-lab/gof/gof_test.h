/*
 * The goodness-of-fit test: determines what each user reports, and evaluates the answers. The users are divided among
 * several rounds, each with its own domain compression map (gof_domain.h). The rounds are combined by Bonferroni
 * correction: the smallest p-value is multiplied by the number of rounds.
 */
#ifndef GOF_TEST_H
#define GOF_TEST_H

#include "gof/gof_domain.h"
#include "gof/gof_statistic.h"
#include "gof/gof_users.h"

enum { GOF_ROUNDS_MAX = 64, GOF_AUTO = 99 /* bits or rounds that are not given */ };

/** Users of one round: those whose number leaves the round's when divided by the rounds. */
typedef struct {
    gof_domain domain;
    gof_statistic statistic;
    double *q;
} gof_round;

/** Fill bits to eps, then open. */
typedef struct {
    const gof_users *users; /* borrowed */
    uint64_t seed;
    unsigned bits, wished, rounds; /* of an answer; shared ones, and rounds, or GOF_AUTO */
    bool normal;                   /* p-values by the normal distribution, not by draws */
    double eps;
    unsigned shared; /* as many of those wished for as help */
    gof_round round[GOF_ROUNDS_MAX];
} gof_test;

typedef struct {
    double p_value, z, deviation, needed;
    size_t users, least; /* who have answered, and the fewest of any part */
} gof_verdict;

/** Free with gof_test_clear, also after an error. P2P_ENOMEM. */
p2p_status gof_test_open(gof_test *self);
void gof_test_clear(gof_test *self);

/** Of a gof_test, as gof_poll has it: the answers of a node's users. */
void gof_test_ask(void *user, size_t rank, uint32_t *own);
/** The settings that must be equal at all nodes: the distribution and the form of the answers. */
void gof_test_describe(const gof_test *self, char *text, size_t cap);

/** P2P_EINVAL: a part of the symbols has fewer than two users. */
p2p_status gof_test_decide(gof_test *self, const uint32_t *answers, gof_verdict *v);

#endif
