/*
 * Aliases that map the names used in PyTorch, Flower, scikit-learn and the literature to the spec names used here
 * (common_names.h).
 */
#include "core/base/common_names.h"

#include <string.h>
#include <strings.h>

/* A common name must mean exactly the member. The section ALIASES of p2popt-list(1) has this table. */
static const struct {
    const char *family, *name, *common;
} table[] = {
    { "method", "local-sgd", "fedavg|localsgd" },
    { "method", "sgd", "fedsgd" },
    { "method", "dgd", "dsgd|d-sgd|d-psgd" },
    { "method", "choco", "choco-sgd" },
    { "method", "gt", "gradient-tracking|diging" },
    { "method", "scaffnew", "proxskip" },
    { "method", "signsgd-mv", "signsgd" },
    { "method", "heavy-ball", "momentum|sgdm" },
    { "compressor", "identity", "none" },
    { "compressor", "topk", "top-k" },
    { "compressor", "randk", "rand-k|random-k" },
    { "compressor", "cnat", "natural" },
    { "topology", "complete", "full|fully-connected" },
    { "topology", "ring", "cycle" },
    { "topology", "path", "line|chain" },
    { "problem", "logistic", "logreg|logistic-regression" },
    { "problem", "least-squares", "linear-regression|ols" },
    { "aggregator", "mean", "average" },
    { "aggregator", "geomed", "geometric-median|rfa" },
    { "shard rule", "shuffled", "iid" },
    { "option", "step", "lr" },
    { "option", "wd", "weight-decay|weight_decay" },
};

const char *
p2pi_name_for_common(const char *family, p2pi_span common)
{
    for (size_t i = 0; i < sizeof table / sizeof *table; i++) {
        p2pi_span names = p2pi_span_of(table[i].common), name;

        while (strcmp(table[i].family, family) == 0 && p2pi_span_next(&names, '|', &name))
            if (name.len == common.len && strncasecmp(name.at, common.at, name.len) == 0)
                return table[i].name;
    }
    return NULL;
}
