/* The input is the reply of both kinds of proxies and then of a relay. It is also the URL of a proxy, and no_proxy. */
#include "core/base/clock.h"
#include "core/base/text.h"
#include "core/transport/dial/dial.h"
#include "core/transport/dial/proxy_dialogue.h"

#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { INPUT_MAX = 4096 }; /* a socket takes this without waiting */

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

/* No byte of a reply may reach the terminal as a control character. */
static void
reply_to(const char *url, const uint8_t *bytes, size_t len)
{
    p2pi_stream stream = { .cancel = -1, .deadline = p2pi_clock() + 600 };
    p2pi_dial dial;
    int ends[2];

    if (p2pi_dial_plan(&dial, &(p2pi_way){ .endpoint = "relay://relay.example:443", .direct = 1 }) != P2P_OK ||
        p2pi_proxy_read(&dial.proxy, "https_proxy", url) != P2P_OK ||
        socketpair(AF_UNIX, SOCK_STREAM, 0, ends) != 0 || write(ends[1], bytes, len) != (ssize_t)len ||
        shutdown(ends[1], SHUT_WR) != 0)
        abort();
    stream.fd = ends[0];
    if ((p2pi_proxy_ask(&stream, &dial.proxy, &dial.to) != P2P_OK || p2pi_dial_meet(&dial, &stream) != P2P_OK) &&
        !p2pi_text_is_printable(p2p_last_error()))
        abort();
    close(ends[0]);
    close(ends[1]);
}

int
LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    char *text = len <= INPUT_MAX ? calloc(len + 1, 1) : NULL;
    p2pi_proxy proxy;

    if (text == NULL)
        return 0;
    reply_to("http://user:password@proxy.example", bytes, len);
    reply_to("socks5://user:password@proxy.example", bytes, len);
    memcpy(text, bytes, len);
    if (p2pi_proxy_read(&proxy, "https_proxy", text) == P2P_OK &&
        (proxy.address.port == 0 || proxy.address.port > 65535))
        abort();
    p2pi_proxy_excludes(text, "a.example.org");
    p2pi_proxy_excludes(text, "10.1.2.3");
    p2pi_proxy_excludes(text, "fe80::1");
    free(text);
    return 0;
}
