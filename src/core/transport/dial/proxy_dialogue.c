/* Proxy handshakes: HTTP CONNECT (RFCs 9110 and 7617) and SOCKS5 (RFCs 1928 and 1929). */
#include "core/transport/dial/proxy_dialogue.h"

#include "core/base/text.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

/* ---- HTTP */

static p2p_status
send_connect(p2pi_stream *stream, const p2pi_proxy *proxy, const p2pi_address *to)
{
    char pair[sizeof proxy->user + sizeof proxy->password], request[2048] = "";
    char encoded[sodium_base64_ENCODED_LEN(sizeof pair, sodium_base64_VARIANT_ORIGINAL)];

    p2pi_text_append(request, sizeof request, "CONNECT %s HTTP/1.1\r\nHost: %s\r\n", to->text, to->text);
    if (proxy->user[0] != '\0') {
        snprintf(pair, sizeof pair, "%s:%s", proxy->user, proxy->password);
        sodium_bin2base64(encoded, sizeof encoded, (const uint8_t *)pair, strlen(pair),
                          sodium_base64_VARIANT_ORIGINAL);
        p2pi_text_append(request, sizeof request, "Proxy-Authorization: Basic %s\r\n", encoded);
    }
    p2pi_text_append(request, sizeof request, "\r\n");
    return p2pi_stream_write(stream, request, strlen(request));
}

/* Read a response, require an interim (1xx) or a successful (2xx) status, and skip the headers. */
static p2p_status
read_response(p2pi_stream *stream, bool *is_final)
{
    char line[64];
    const char *status = line + strlen("HTTP/1.1 ");

    P2P_TRY(p2pi_stream_line(stream, line, sizeof line));
    if (strncmp(line, "HTTP/1.", 7) != 0 || strlen(line) < strlen("HTTP/1.1 200"))
        return p2p_fail(P2P_EPROTO, "it replies \"%.30s\": expected HTTP", line);
    if (strncmp(status, "407", 3) == 0)
        return p2p_fail(P2P_EREFUSED, "%s: expected http://USER:PASSWORD@HOST:PORT", status);
    if (status[0] != '1' && status[0] != '2')
        return p2p_fail(P2P_EREFUSED, "%s", status);
    *is_final = status[0] == '2';
    while (line[0] != '\0')
        P2P_TRY(p2pi_stream_line(stream, line, sizeof line));
    return P2P_OK;
}

static p2p_status
ask_http(p2pi_stream *stream, const p2pi_proxy *proxy, const p2pi_address *to)
{
    P2P_TRY(send_connect(stream, proxy, to));
    for (bool is_final = false; !is_final;)
        P2P_TRY(read_response(stream, &is_final));
    return P2P_OK;
}

/* ---- SOCKS5 */

enum { VERSION = 5, CONNECT = 1, WITHOUT_PASSWORD = 0, WITH_PASSWORD = 2, PASSWORD_VERSION = 1 };
enum { IPV4 = 1, NAME = 3, IPV6 = 4 };

/* Writes the length of a text and the text. Returns the end. */
static uint8_t *
put_text(uint8_t *out, const char *text)
{
    *out = (uint8_t)strlen(text);
    memcpy(out + 1, text, *out);
    return out + 1 + *out;
}

/* Sends a request, and reads the first two bytes of the reply. */
static p2p_status
exchange(p2pi_stream *stream, const uint8_t *request, const uint8_t *end, uint8_t reply[2])
{
    P2P_TRY(p2pi_stream_write(stream, request, (size_t)(end - request)));
    return p2pi_stream_read(stream, reply, 2);
}

/* Negotiate the SOCKS5 authentication method, and send the user and password if the proxy selects that method. */
static p2p_status
log_in(p2pi_stream *stream, const p2pi_proxy *proxy)
{
    const uint8_t methods = proxy->user[0] != '\0' ? 2 : 1;
    const uint8_t greeting[] = { VERSION, methods, WITHOUT_PASSWORD, WITH_PASSWORD };
    uint8_t request[1 + sizeof proxy->user + sizeof proxy->password] = { PASSWORD_VERSION }, reply[2];

    P2P_TRY(exchange(stream, greeting, greeting + 2 + methods, reply));
    if (reply[0] != VERSION)
        return p2p_fail(P2P_EPROTO, "its reply begins with the byte %u: expected SOCKS5", reply[0]);
    if (reply[1] == WITHOUT_PASSWORD)
        return P2P_OK;
    if (reply[1] != WITH_PASSWORD || methods == 1)
        return p2p_fail(P2P_EREFUSED, "it requires a login: expected socks5://USER:PASSWORD@HOST:PORT");
    P2P_TRY(exchange(stream, request, put_text(put_text(request + 1, proxy->user), proxy->password), reply));
    if (reply[1] == 0)
        return P2P_OK;
    return p2p_fail(P2P_EREFUSED, "wrong user or password");
}

/* A reply ends with the address and the port that the proxy has bound. */
static p2p_status
skip_address(p2pi_stream *stream)
{
    uint8_t start[3], rest[255 + 2]; /* reserved byte, type, first byte of the address */

    P2P_TRY(p2pi_stream_read(stream, start, sizeof start));
    if (start[1] != IPV4 && start[1] != IPV6 && start[1] != NAME)
        return p2p_fail(P2P_EPROTO, "its reply has the address type %u: expected 1, 3 or 4", start[1]);
    if (start[1] == NAME)
        return p2pi_stream_read(stream, rest, start[2] + 2u);
    return p2pi_stream_read(stream, rest, (start[1] == IPV4 ? 3u : 15u) + 2);
}

/*
 * Ask a SOCKS5 proxy to connect. The request has four bytes (version, command, reserved, address type), the address
 * and a big-endian port. The second byte of the reply is 0 or an error code.
 */
static p2p_status
ask_socks(p2pi_stream *stream, const p2pi_proxy *proxy, const p2pi_address *to)
{
    static const char *const reasons[] = { "general failure",  "not allowed by its rules", "network unreachable",
                                           "host unreachable", "connection refused",       "no answer" };
    uint8_t request[4 + sizeof to->host + 2] = { VERSION, CONNECT, 0, NAME }, reply[2];
    const size_t size = p2pi_address_bytes(to->host, request + 4);
    uint8_t *port = size > 0 ? request + 4 + size : put_text(request + 4, to->host);

    if (size > 0)
        request[3] = size == 4 ? IPV4 : IPV6;
    port[0] = (uint8_t)(to->port >> 8);
    port[1] = (uint8_t)to->port;
    P2P_TRY(log_in(stream, proxy));
    P2P_TRY(exchange(stream, request, port + 2, reply));
    if (reply[1] != 0)
        return p2p_fail(P2P_EREFUSED, "%s", reasons[reply[1] <= sizeof reasons / sizeof *reasons ? reply[1] - 1 : 0]);
    return skip_address(stream);
}

p2p_status
p2pi_proxy_ask(p2pi_stream *stream, const p2pi_proxy *proxy, const p2pi_address *to)
{
    return proxy->kind == P2PI_PROXY_HTTP ? ask_http(stream, proxy, to) : ask_socks(stream, proxy, to);
}
