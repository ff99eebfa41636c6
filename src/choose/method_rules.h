/* The rules of --method auto. p2popt-methods(7) lists them. */
#ifndef P2PI_METHOD_RULES_H
#define P2PI_METHOD_RULES_H

#include "choose/situation.h"

typedef struct {
    unsigned all, none; /* the rule applies if the situation has all of these flags, and none of those */
    const char *method; /* NULL: no method fits */
    const char *reason;
    const char *topology, *compressor, *batch, *rounds; /* for keys that the user has not given; NULL: the default */
} p2pi_method_rule;

/** Returns the first rule that applies. There is one for every situation. */
const p2pi_method_rule *p2pi_method_rule_for(const p2pi_situation *situation);

#endif
