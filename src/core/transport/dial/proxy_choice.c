/* Selects a proxy from the environment, using the same variables and syntax as curl(1). */
#include "core/transport/dial/proxy_choice.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

enum { DEFAULT_PORT = 1080 };

/* ---- the URL */

/* Decodes %XX. Returns false if the text is too long. */
static bool
unescape(char out[256], const char *text, const char *end)
{
    size_t len = 0;

    for (; text < end && len < 255; len++)
        if (end - text >= 3 && text[0] == '%' && isxdigit((unsigned char)text[1]) &&
            isxdigit((unsigned char)text[2])) {
            out[len] = (char)strtoul((const char[]){ text[1], text[2], '\0' }, NULL, 16);
            text += 3;
        } else
            out[len] = *text++;
    out[len] = '\0';
    return text == end;
}

static bool
read_credentials(p2pi_proxy *self, const char *text, const char *end)
{
    const char *colon = memchr(text, ':', (size_t)(end - text));

    return unescape(self->user, text, colon != NULL ? colon : end) &&
           (colon == NULL || unescape(self->password, colon + 1, end));
}

/* Parse [SCHEME://][USER[:PASSWORD]@]HOST[:PORT]. The error message omits the credentials. */
p2p_status
p2pi_proxy_read(p2pi_proxy *self, const char *variable, const char *url)
{
    const char *separator = strstr(url, "://"), *rest = separator != NULL ? separator + 3 : url;
    const char *at = strrchr(rest, '@'), *host = at != NULL ? at + 1 : rest;

    *self = (p2pi_proxy){ .variable = variable };
    if (separator == NULL || strncasecmp(url, "http://", 7) == 0)
        self->kind = P2PI_PROXY_HTTP;
    else if (strncasecmp(url, "socks5://", 9) == 0 || strncasecmp(url, "socks5h://", 10) == 0)
        self->kind = P2PI_PROXY_SOCKS5;
    if (self->kind != P2PI_PROXY_NONE && (at == NULL || read_credentials(self, rest, at)) &&
        p2pi_address_read(&self->address, host, strcspn(host, "/"), DEFAULT_PORT))
        return P2P_OK;
    return p2p_fail(P2P_EINVAL, "%s=%.*s%s%.80s: expected http://HOST:PORT or socks5://HOST:PORT", variable,
                    (int)(rest - url < 20 ? rest - url : 20), url, at != NULL ? "...@" : "", host);
}

/* ---- exceptions */

/* Returns true if the address of `size` bytes matches ADDRESS[/BITS] in CIDR notation. Overwrites the slash. */
static bool
is_in_network(char *network, const uint8_t *address, size_t size)
{
    char *slash = strchr(network, '/'), *end = NULL;
    const unsigned long bits = slash != NULL ? strtoul(slash + 1, &end, 10) : 8 * size;
    uint8_t prefix[16];

    if (slash != NULL)
        *slash = '\0';
    if (p2pi_address_bytes(network, prefix) != size || bits > 8 * size || (slash != NULL && end == slash + 1))
        return false;
    return memcmp(prefix, address, bits / 8) == 0 &&
           (bits % 8 == 0 || (prefix[bits / 8] ^ address[bits / 8]) >> (8 - bits % 8) == 0);
}

/* A final dot only marks a name as fully qualified. */
static size_t
name_length(const char *name)
{
    const size_t length = strlen(name);

    return length - (length > 0 && name[length - 1] == '.');
}

/* Returns true if the host is the domain or one of its subdomains. Leading dots and asterisks are ignored. */
static bool
is_in_domain(const char *domain, const char *host)
{
    const char *name = domain + strspn(domain, "*.");
    const size_t length = name_length(name), all = name_length(host);

    if (length == 0 || length > all)
        return false;
    return strncasecmp(host + all - length, name, length) == 0 && (length == all || host[all - length - 1] == '.');
}

/* Returns true if the host matches a list in the syntax of no_proxy. */
bool
p2pi_proxy_excludes(const char *list, const char *host)
{
    static const char separators[] = ", \t[]";
    uint8_t address[16];
    const size_t size = p2pi_address_bytes(host, address);

    while (*(list += strspn(list, separators)) != '\0') {
        const size_t length = strcspn(list, separators);
        char entry[256];

        snprintf(entry, sizeof entry, "%.*s", (int)length, list);
        if (strcmp(entry, "*") == 0 || (size > 0 ? is_in_network(entry, address, size) : is_in_domain(entry, host)))
            return true;
        list += length;
    }
    return false;
}

/* Returns the name of the first variable that has a value, or NULL. */
static const char *
first_set(const char *const *names)
{
    while (*names != NULL && (getenv(*names) == NULL || getenv(*names)[0] == '\0'))
        names++;
    return *names;
}

p2p_status
p2pi_proxy_choose(p2pi_proxy *self, const char *host)
{
    const char *proxy = first_set((const char *[]){ "https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY", NULL });
    const char *exceptions = first_set((const char *[]){ "no_proxy", "NO_PROXY", NULL });

    *self = (p2pi_proxy){ .kind = P2PI_PROXY_NONE };
    if (proxy == NULL || p2pi_proxy_excludes("localhost,127.0.0.0/8,::1", host) ||
        (exceptions != NULL && p2pi_proxy_excludes(getenv(exceptions), host)))
        return P2P_OK;
    return p2pi_proxy_read(self, proxy, getenv(proxy));
}
