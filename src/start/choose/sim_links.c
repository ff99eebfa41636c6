/* Parses the transport spec "sim:..." into the properties of the simulated links. */
#include "core/base/host.h"
#include "core/base/sized.h"

#include <p2popt/internal/choice.h>
#include <p2popt/unstable/method.h>
#include <p2popt/unstable/spec_traits.h>
#include <string.h>

p2p_status
p2p_sim_links_parse(const char *spec, p2p_sim_links *out)
{
    p2p_sim_links links = { .size = sizeof links };
    p2p_spec parsed;

    if (spec == NULL || out == NULL)
        return p2pi_fail_null(__func__);
    P2P_TRY(p2p_spec_parse("transport", spec, &parsed));
    if (!(parsed.traits & P2P_SPEC_SIMULATED))
        return p2p_fail(P2P_EINVAL, "expected sim");
    P2P_TRY(
        p2p_options_parse("transport", parsed.row, strchr(spec, ':') != NULL ? strchr(spec, ':') + 1 : "", &links));
    return p2pi_sized_write("p2p_sim_links", out, sizeof links, &links, sizeof links);
}
