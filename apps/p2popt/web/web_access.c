/* Access control: decides which HTTP requests may view or stop a run. */
#include "web/web_access.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

enum { TOKEN_MIN = 16, RANDOM_BYTES = 16 };

static p2p_status
take_token(web_access *self, const char *given)
{
    const size_t length = strspn(given, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_");

    if (given[length] != '\0' || length < TOKEN_MIN || length >= sizeof self->token)
        return p2p_fail(P2P_EINVAL, "P2POPT_WEB_TOKEN: expected %d to %zu letters, digits, '-' and '_'", TOKEN_MIN,
                        sizeof self->token - 1);
    strcpy(self->token, given);
    return P2P_OK;
}

p2p_status
web_access_open(web_access *self)
{
    const char *given = getenv("P2POPT_WEB_TOKEN");
    unsigned char bytes[RANDOM_BYTES];

    if (sodium_init() < 0)
        return p2p_fail(P2P_EIO, "libsodium cannot be started");
    if (given != NULL)
        return take_token(self, given);
    randombytes_buf(bytes, sizeof bytes);
    sodium_bin2hex(self->token, sizeof self->token, bytes, sizeof bytes);
    return P2P_OK;
}

static const char *
header(struct MHD_Connection *request, const char *name)
{
    const char *value = MHD_lookup_connection_value(request, MHD_HEADER_KIND, name);

    return value != NULL ? value : "";
}

static bool
has_token(const web_access *self, struct MHD_Connection *request)
{
    const char *given = MHD_lookup_connection_value(request, MHD_GET_ARGUMENT_KIND, "token");
    const size_t length = strlen(self->token);

    return given != NULL && strlen(given) == length && sodium_memcmp(given, self->token, length) == 0;
}

const char *
web_access_to_see(const web_access *self, struct MHD_Connection *request)
{
    return has_token(self, request) ? NULL : "The token is missing or wrong. Open the address that p2popt printed.\n";
}

/* A foreign page cannot set a header without a preflight request, which this server never grants. */
const char *
web_access_to_stop(const web_access *self, struct MHD_Connection *request)
{
    const char *origin = header(request, "Origin"), *host = strstr(origin, "://");

    if (strcmp(header(request, "X-Requested-With"), "p2popt") != 0)
        return "The header \"X-Requested-With: p2popt\" is missing.\n";
    if (*origin != '\0' && (host == NULL || strcmp(host + 3, header(request, "Host")) != 0))
        return "The request comes from another site.\n";
    return web_access_to_see(self, request);
}
