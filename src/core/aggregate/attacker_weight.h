/* The options b and f of weighted aggregators, which bound the total weight of the Byzantine neighbours. */
#ifndef P2PI_ATTACKER_WEIGHT_H
#define P2PI_ATTACKER_WEIGHT_H

#include "core/aggregate/rule.h"

typedef struct {
    int64_t f;
    double b;
} p2pi_attacker_weight;

/** Their two entries of an option table; at: offset of the p2pi_attacker_weight in the parameter struct. */
#define P2PI_OPTIONS_ATTACKER_WEIGHT(at)                                                                             \
    { "f",                                                                                                           \
      P2P_OPT_INT,                                                                                                   \
      "1",                                                                                                           \
      "0",                                                                                                           \
      "1000000",                                                                                                     \
      "maximum number of Byzantine neighbours",                                                                      \
      (at) + offsetof(p2pi_attacker_weight, f) },                                                                    \
    {                                                                                                                \
        "b", P2P_OPT_REAL, "auto", "0", "1",                                                                         \
            "maximum weight of the Byzantine neighbours; auto: f times the largest weight",                          \
            (at) + offsetof(p2pi_attacker_weight, b)                                                                 \
    }

/** b as given, or f max_j w_j over the neighbours that are left. */
static inline double
p2pi_attacker_weight_of(const p2pi_attacker_weight *self, const p2pi_rule_input *rows)
{
    double largest = 0;

    if (!p2p_is_auto(self->b))
        return self->b;
    for (size_t j = 1; j < rows->count; j++)
        if (rows->weight[j] > largest)
            largest = rows->weight[j];
    return (double)rows->attackers * largest;
}

#endif
