/* Address parsing and start-up for the libmicrohttpd servers behind the web page and the Prometheus metrics. */
#include "web/http_server.h"

#include "common/signals.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A stranger needs no token to keep a connection open. A browser opens up to 6. */
enum { CONNECTIONS_MAX = 64, PER_ADDRESS = 24, IDLE_SECONDS = 30 };

static bool
is_number(const char *text)
{
    return *text != '\0' && text[strspn(text, "0123456789")] == '\0';
}

static bool
parse_host(http_address *a)
{
    const size_t length = strlen(a->host);
    char inner[sizeof a->host];

    if (inet_pton(AF_INET, a->host, &a->socket.v4.sin_addr) == 1) {
        a->socket.v4.sin_family = AF_INET;
        a->socket.v4.sin_port = htons((uint16_t)a->port);
        a->wildcard = a->socket.v4.sin_addr.s_addr == htonl(INADDR_ANY);
        return true;
    }
    if (a->host[0] != '[' || a->host[length - 1] != ']')
        return false;
    snprintf(inner, sizeof inner, "%.*s", (int)length - 2, a->host + 1);
    if (inet_pton(AF_INET6, inner, &a->socket.v6.sin6_addr) != 1)
        return false;
    a->socket.v6.sin6_family = AF_INET6;
    a->socket.v6.sin6_port = htons((uint16_t)a->port);
    a->wildcard = IN6_IS_ADDR_UNSPECIFIED(&a->socket.v6.sin6_addr);
    return true;
}

p2p_status
http_address_parse(http_address *out, const char *option, const char *text)
{
    const char *colon = strrchr(text, ':');
    const bool has_both = colon != NULL && is_number(colon + 1);
    const char *digits = has_both ? colon + 1 : text;
    const unsigned long port = is_number(digits) ? strtoul(digits, NULL, 10) : 0;

    memset(out, 0, sizeof *out);
    out->option = option;
    out->text = text;
    out->port = (unsigned)port;
    snprintf(out->host, sizeof out->host, "%.*s", has_both ? (int)(colon - text) : (int)strlen(text), text);
    if (is_number(text) || strcmp(out->host, "localhost") == 0)
        strcpy(out->host, "127.0.0.1");
    if (port > 65535 || !parse_host(out))
        return p2p_fail(P2P_EINVAL, "--%s %s: expected PORT or ADDRESS:PORT, as in 127.0.0.1:9100", option, text);
    return P2P_OK;
}

p2p_status
http_start(struct MHD_Daemon **out, http_address *address, MHD_AccessHandlerCallback answer, void *user)
{
    const unsigned flags = MHD_USE_POLL_INTERNAL_THREAD | MHD_USE_THREAD_PER_CONNECTION | MHD_USE_ITC |
                           (address->socket.any.sa_family == AF_INET6 ? MHD_USE_IPv6 : 0);
    sigset_t before;

    signals_block(&before);
    *out = MHD_start_daemon(flags, 0, NULL, NULL, answer, user, MHD_OPTION_SOCK_ADDR, &address->socket.any,
                            MHD_OPTION_CONNECTION_LIMIT, CONNECTIONS_MAX, MHD_OPTION_PER_IP_CONNECTION_LIMIT,
                            PER_ADDRESS, MHD_OPTION_CONNECTION_TIMEOUT, IDLE_SECONDS, MHD_OPTION_END);
    signals_restore(&before);
    if (*out == NULL)
        return p2p_fail(P2P_EIO,
                        "--%s %s: cannot listen there: the address is in use or does not belong to this machine",
                        address->option, address->text);
    address->port = MHD_get_daemon_info(*out, MHD_DAEMON_INFO_BIND_PORT)->port;
    /* A node that reloads its data starts the server again, where its open page looks for it. */
    if (address->socket.any.sa_family == AF_INET6)
        address->socket.v6.sin6_port = htons((uint16_t)address->port);
    else
        address->socket.v4.sin_port = htons((uint16_t)address->port);
    return P2P_OK;
}

enum MHD_Result
http_send(struct MHD_Connection *connection, unsigned status, const char *type, struct MHD_Response *response)
{
    const char *const headers[][2] = {
        { "Content-Type", type },
        { "Cache-Control", "no-store" },
        { "Content-Security-Policy", "default-src 'self'; base-uri 'none'; frame-ancestors 'none'" },
        { "Cross-Origin-Resource-Policy", "same-origin" },
        { "Referrer-Policy", "same-origin" },
        { "X-Content-Type-Options", "nosniff" },
    };
    enum MHD_Result result = MHD_YES;

    if (response == NULL)
        return MHD_NO;
    for (size_t i = 0; i < sizeof headers / sizeof *headers && result == MHD_YES; i++)
        result = MHD_add_response_header(response, headers[i][0], headers[i][1]);
    if (result == MHD_YES)
        result = MHD_queue_response(connection, status, response);
    MHD_destroy_response(response);
    return result;
}

enum MHD_Result
http_send_text(struct MHD_Connection *connection, unsigned status, const char *text)
{
    return http_send(connection, status, "text/plain; charset=utf-8",
                     MHD_create_response_from_buffer(strlen(text), (void *)text, MHD_RESPMEM_MUST_COPY));
}
