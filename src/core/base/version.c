/* The version of the library at run time. */
#include <p2popt/version.h>

const char *
p2p_version(void)
{
    return P2P_VERSION;
}
