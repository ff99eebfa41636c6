/* The --web option of run, node, status and plot, which starts an HTTP server for the dashboard. */
#ifndef WEB_PAGE_H
#define WEB_PAGE_H

#include "common/command.h"
#include "web/dashboard.h"

#define WEB_OPTION(opt)                                                                                              \
    {                                                                                                                \
        "web", opt, "[ADDRESS]", "serve a live dashboard of the run [127.0.0.1, a free port]"                        \
    }

/** Called on a thread of the server, for the button of the page. The page shows an error. */
typedef p2p_status web_stop_fn(void *user);

/** Set all bytes to 0 at first. A process serves one page at a time. */
typedef struct {
    bool wanted;         /* --web was given */
    const char *address; /* its argument, or the default */
    dashboard *board;    /* NULL: the page is not open */
} web_page;

/** Ask for a page at an address, which is borrowed. An error ends the process. */
void web_page_want(web_page *self, const command *caller, const char *address);
/** Take --web, and the next word if it has the form of an address. An error ends the process. */
void web_page_take(web_page *self, const command *caller, int argc, char **argv);

/**
 * If the page is wanted, start the server and print its URL. Errors: those of dashboard_new and http_start.
 *
 * @param stop NULL: there is no run to stop.
 */
p2p_status web_page_open(web_page *self, const dashboard_subject *subject, web_stop_fn *stop, void *user);

/** Serve until SIGINT, SIGTERM or SIGHUP. */
void web_page_await_signal(void);

/** Send the end to the browsers, and close the server. end: as in --json, or "closed". The page need not be open. */
void web_page_close(web_page *self, const char *end);

#endif
