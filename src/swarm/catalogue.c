#include "swarm/catalogue.h"

#include "aggregate/aggregator_family.h"
#include "attack/attack.h"
#include "base/fail.h"
#include "base/option_value.h"
#include "base/spec.h"
#include "collective/channel.h"
#include "compress/compressor_table.h"
#include "method/automatic.h"
#include "method/method_family.h"
#include "problem/problems.h"
#include "topology/generator.h"
#include "transport/transport.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

typedef const p2p_entry *entry_at(size_t i);
typedef p2p_status canonical(const char *spec, char *text, size_t cap);

static const struct {
    const char *name;
    entry_at *at;
    canonical *canonical; /* of families whose specs join several members; NULL: name:key=value,... */
} families[P2P_FAMILY_COUNT] = {
    [P2P_FAMILY_METHOD] = { "method", p2pi_method_entry, NULL },
    [P2P_FAMILY_COMPRESSOR] = { "compressor", p2pi_compressor_entry, p2pi_compressor_canonical },
    [P2P_FAMILY_TOPOLOGY] = { "topology", p2pi_topology_entry, NULL },
    [P2P_FAMILY_MIXING] = { "mixing", p2pi_mixing_entry, NULL },
    [P2P_FAMILY_PROBLEM] = { "problem", p2pi_problem_entry, NULL },
    [P2P_FAMILY_AGGREGATOR] = { "aggregator", p2pi_aggregator_entry, p2pi_aggregator_canonical },
    [P2P_FAMILY_TRANSPORT] = { "transport", p2pi_transport_entry, NULL },
    [P2P_FAMILY_ATTACK] = { "attack", p2pi_attack_entry, NULL },
    [P2P_FAMILY_CHANNEL] = { "channel", p2pi_channel_entry, NULL },
};

const char *
p2p_family_name(p2p_family family)
{
    return (unsigned)family < P2P_FAMILY_COUNT ? families[family].name : NULL;
}

const p2p_entry *
p2p_family_entry(p2p_family family, size_t index)
{
    return (unsigned)family < P2P_FAMILY_COUNT ? families[family].at(index) : NULL;
}

/* COLD and Dyna-COLD, the usual choices of the method auto, and the usual baselines. */
const char *
p2p_family_recommended(p2p_family family, size_t index)
{
    static const char *const methods[] = {
        "cold",      "dyna-cold",    "acold",         "cold-vi", "dyna-cold-vi", "newton-tracking",
        "choco",     "robust-choco", "robust-gossip", "admm",    "newton",       "diloco",
        "local-sgd", "allreduce",    "dgd",           "gt",      "nids",         "opapc",
        "gd",        "nesterov",     "extragradient",
    };
    static const char *const compressors[] = { "qinf", "topk", "randk", "sign", "identity" };

    if (family == P2P_FAMILY_METHOD && index < sizeof methods / sizeof *methods)
        return methods[index];
    if (family == P2P_FAMILY_COMPRESSOR && index < sizeof compressors / sizeof *compressors)
        return compressors[index];
    return NULL;
}

/* Parse a spec. The caller frees *param, also after an error. */
static p2p_status
parse(p2p_family family, const char *spec, const p2p_entry **entry, void **param)
{
    p2pi_span name, options;
    size_t index;
    p2p_status st;

    p2pi_spec_split(p2pi_span_of(spec), &name, &options);
    if ((st = p2pi_spec_find(families[family].name, name, families[family].at, &index)) != P2P_OK)
        return st;
    *entry = families[family].at(index);
    if ((*param = malloc((*entry)->param_size + 1)) == NULL)
        return p2pi_fail_memory("spec", (*entry)->param_size);
    return p2pi_spec_parse(families[family].name, *entry, options, *param);
}

p2p_status
p2pi_catalogue_method(const char *spec, const p2p_method **table)
{
    size_t index;
    const p2p_status st =
        p2pi_spec_find("method", (p2pi_span){ spec, strcspn(spec, ":") }, p2pi_method_entry, &index);

    *table = st == P2P_OK ? p2pi_method_table(index) : NULL;
    return st;
}

static p2p_status
format(p2p_family family, const char *spec, char *text, size_t cap)
{
    const p2p_entry *entry = NULL;
    void *param = NULL;
    p2p_status st;

    if (families[family].canonical != NULL)
        return families[family].canonical(spec, text, cap);
    if ((st = parse(family, spec, &entry, &param)) == P2P_OK)
        p2pi_spec_format(entry, param, text, cap);
    free(param);
    return st;
}

p2p_status
p2pi_catalogue_check(p2p_family family, const char *spec)
{
    char text[P2PI_SPEC_MAX];

    return format(family, spec, text, sizeof text);
}

p2p_status
p2pi_catalogue_canonical(p2p_family family, const char *spec, char *text, size_t cap)
{
    const p2p_status st = format(family, spec, text, cap);

    if (st == P2P_OK && strlen(text) + 1 >= cap)
        return p2p_fail(P2P_ENOSPC, "%s \"%.80s\": longer than %zu characters", families[family].name, spec, cap - 2);
    return st;
}

p2p_status
p2pi_usual_compressor(const char *method, p2p_text *out)
{
    const p2p_method *table;
    const p2p_entry *entry = NULL;
    const p2p_option *up;
    void *param = NULL;
    p2p_status st = parse(P2P_FAMILY_METHOD, method, &entry, &param);

    if (st == P2P_OK && (up = p2pi_option_find(entry->options, p2pi_span_of("up"))) != NULL) {
        memcpy(out, (char *)param + up->offset, sizeof *out);
        p2pi_unwrap(out);
    } else if (st == P2P_OK && (st = p2pi_catalogue_method(method, &table)) == P2P_OK)
        snprintf(out->s, sizeof out->s, "%s", table->compressor != NULL ? table->compressor : "");
    free(param);
    return st;
}

int
p2pi_compresses_by_itself(const char *method, const char *compressor)
{
    const p2p_method *table;
    p2p_text usual;

    return p2pi_catalogue_method(method, &table) == P2P_OK && table->compressor != NULL &&
           strcmp(table->compressor, P2P_COMPRESSOR_AUTO) == 0 && p2pi_usual_compressor(method, &usual) == P2P_OK &&
           strcmp(usual.s, compressor) == 0;
}
