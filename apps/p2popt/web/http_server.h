/* Address parsing and start-up for the libmicrohttpd servers behind the web page and the Prometheus metrics. */
#ifndef HTTP_SERVER_H
#define HTTP_SERVER_H

#include <microhttpd.h>
#include <netinet/in.h>
#include <p2popt/status.h>

typedef struct {
    const char *option, *text; /* for errors, such as "web" and "8080" */
    char host[64];             /* as in a URL: "127.0.0.1" or "[::1]" */
    unsigned port;             /* 0: any free port, until http_start sets it */
    bool wildcard;
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    } socket;
} http_address;

/**
 * Parse PORT, HOST or HOST:PORT. HOST is localhost (the default), A.B.C.D or [IPv6]. Borrows the texts. P2P_EINVAL.
 */
p2p_status http_address_parse(http_address *out, const char *option, const char *text);

/** Serve with one thread for each connection, until MHD_stop_daemon. The threads receive no signals. P2P_EIO. */
p2p_status http_start(struct MHD_Daemon **out, http_address *address, MHD_AccessHandlerCallback answer, void *user);

/** Send and release a response. Browsers may not cache or frame it, or run foreign scripts in it. NULL: close. */
enum MHD_Result http_send(struct MHD_Connection *connection, unsigned status, const char *type,
                          struct MHD_Response *response);
enum MHD_Result http_send_text(struct MHD_Connection *connection, unsigned status, const char *text);

#endif
