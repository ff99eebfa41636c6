/* Serves a node's Prometheus metrics over HTTP. */
#include "operate/metrics_server.h"

#include "operate/node_health.h"
#include "web/http_server.h"

#include <string.h>

static enum MHD_Result
answer(void *node, struct MHD_Connection *connection, const char *url, const char *method, const char *version,
       const char *upload, size_t *upload_size, void **state)
{
    const bool reads = strcmp(method, MHD_HTTP_METHOD_GET) == 0 || strcmp(method, MHD_HTTP_METHOD_HEAD) == 0;
    size_t len;
    char *text;

    (void)version;
    (void)upload;
    (void)upload_size;
    (void)state;
    if (!reads || strcmp(url, "/metrics") != 0)
        return http_send_text(connection, MHD_HTTP_NOT_FOUND, "GET /metrics\n");
    if ((text = node_health_metrics(node, &len)) == NULL)
        return MHD_NO;
    return http_send(connection, MHD_HTTP_OK, "text/plain; version=0.0.4",
                     MHD_create_response_from_buffer(len, text, MHD_RESPMEM_MUST_FREE));
}

p2p_status
metrics_server_new(metrics_server **out, p2p_node *node, const char *address, char *where, size_t cap)
{
    http_address at;

    *out = NULL;
    P2P_TRY(http_address_parse(&at, "metrics-listen", address));
    P2P_TRY(http_start(out, &at, answer, node));
    snprintf(where, cap, "%s:%u", at.host, at.port);
    return P2P_OK;
}

void
metrics_server_destroy(metrics_server **self)
{
    if (*self != NULL)
        MHD_stop_daemon(*self);
    *self = NULL;
}
