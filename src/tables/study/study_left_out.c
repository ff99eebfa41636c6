#include "core/base/left_out.h"
#include "tables/study/study_plan.h"

p2p_status
p2pi_study_parse(p2pi_study **out, const char *origin, const char *text)
{
    (void)text;
    *out = NULL;
    return p2p_fail(P2P_ENOTSUP, "%s: " P2PI_LEFT_OUT("YAML parser", "--with-yaml"), origin);
}
