/* Stubs for --web and --metrics-listen in builds without libmicrohttpd, in which no page is ever opened. */
#include "operate/metrics_server.h"
#include "web/web_page.h"

#include <stdlib.h>

static p2p_status
left_out(const char *option)
{
    return p2p_fail(P2P_ENOTSUP, "--%s: this build of p2popt has no web server: configure it with --enable-web",
                    option);
}

void
web_page_want(web_page *self, const command *caller, const char *address)
{
    (void)self, (void)address;
    exit(command_failure(caller, left_out("web")));
}

void
web_page_take(web_page *self, const command *caller, int argc, char **argv)
{
    (void)argc, (void)argv;
    web_page_want(self, caller, NULL);
}

p2p_status
web_page_open(web_page *self, const dashboard_subject *subject, web_stop_fn *stop, void *user)
{
    (void)self, (void)subject, (void)stop, (void)user;
    return P2P_OK;
}

void
web_page_await_signal(void)
{
}

void
web_page_close(web_page *self, const char *end)
{
    (void)self, (void)end;
}

p2p_status
metrics_server_new(metrics_server **out, p2p_node *node, const char *address, char *where, size_t cap)
{
    (void)node, (void)address, (void)where, (void)cap;
    *out = NULL;
    return left_out("metrics-listen");
}

void
metrics_server_destroy(metrics_server **self)
{
    (void)self;
}
