/*
 * Majority vote: each node sends the signs of its vector, and the root sends the signs of their sum. Ties are broken
 * by random numbers that all nodes share.
 *
 *     q_i = sign(v_i) -> root;  q = sign(sum_i q_i) -> all nodes;  x along q
 *
 * Source: Bernstein et al., arXiv:1802.04434 and arXiv:1810.05291.
 */
#include "catalogue/methods/parallel/sources.h"

#define SIGNS "sign:norm=none"

/* Returns the number of 32-bit words in self->link, which holds one random tie-breaking bit per entry. */
static size_t
words_of(const p2p_method_context *m)
{
    return (m->setting->dim + 31) / 32;
}

static p2p_status
majority_send(void *instance, p2p_method_context *m)
{
    p2pi_compose *self = instance;
    p2p_random random = p2p_random_open(m->setting->seed, P2P_NODE_SHARED, m->round, P2P_STREAM_SHARED);

    if (m->root) {
        p2p_random_words(&random, words_of(m), self->link);
        p2p_map(P2P_MAP_VOTE, self->out, (p2p_operands){ .bits = self->link });
    }
    return p2pi_send_down(self, m);
}

static p2p_status
votes_start(void *instance, p2p_method_context *m)
{
    p2pi_compose *self = instance;

    P2P_TRY(p2p_collective_open(m, &self->up,
                                &(p2p_collective_config){ .route = P2P_ROUTE_GATHER, .compressor = SIGNS }));
    p2pi_normalises(m);
    if ((self->link = p2p_method_alloc(m, words_of(m) * sizeof(uint32_t))) == NULL)
        return P2P_ENOMEM;
    return p2p_collective_open(m, &self->down,
                               &(p2p_collective_config){ .route = P2P_ROUTE_BROADCAST, .compressor = SIGNS });
}

const p2pi_compose_link p2pi_up_votes = { .start = votes_start, .send = p2pi_send_up, .receive = p2pi_receive_up };
const p2pi_compose_link p2pi_down_majority = { .send = majority_send, .receive = p2pi_receive_down };

#define COMMON P2PI_LR("1e-3"), P2PI_OPTIMISER("sgd"), P2PI_CLIP

static const p2p_option signsgd_options[] = { COMMON, P2PI_END };
static const p2p_option signum_options[] = {
    COMMON,
    P2PI_REAL("momentum", "0.9", "0", "1)", "momentum of each node", p2pi_momentum, beta),
    P2PI_END,
};

P2PI_ROW(signsgd_mv, p2pi_compose, "signsgd-mv", "majority vote on the signs of the gradients", "arXiv:1810.05291",
         signsgd_options, 0, "auto", .up = &p2pi_up_votes, .down = &p2pi_down_majority);
P2PI_ROW(signum_mv, p2pi_momentum, "signum-mv", "majority vote on the signs of local momenta", "arXiv:1810.05291",
         signum_options, 0, "auto", .source = &p2pi_source_momentum, .up = &p2pi_up_votes,
         .down = &p2pi_down_majority);
