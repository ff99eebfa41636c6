#include "base/host.h"
#include "base/sized.h"

#include <p2popt/method.h>
#include <p2popt/unstable/choice.h>
#include <p2popt/unstable/listing.h>
#include <string.h>

static const p2p_entry *
simulator_entry(void)
{
    size_t i = 0;

    while (strcmp(p2p_family_entry(P2P_FAMILY_TRANSPORT, i)->name, "sim") != 0)
        i++;
    return p2p_family_entry(P2P_FAMILY_TRANSPORT, i);
}

p2p_status
p2p_sim_links_parse(const char *spec, p2p_sim_links *out)
{
    p2p_sim_links links = { .size = sizeof links };
    p2p_status st;

    if (spec == NULL || out == NULL)
        return p2pi_fail_null(__func__);
    if (strcmp(spec, "sim") != 0 && strncmp(spec, "sim:", 4) != 0)
        return p2p_fail(P2P_EINVAL, "expected sim");
    st = p2p_options_parse("transport", simulator_entry(), spec[3] == ':' ? spec + 4 : "", &links);
    return st == P2P_OK ? p2pi_sized_write("p2p_sim_links", out, &links, sizeof links) : st;
}
