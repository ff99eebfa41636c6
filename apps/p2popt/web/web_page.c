/* The --web option of run, node, status and plot, which starts an HTTP server for the dashboard. */
#include "web/web_page.h"

#include "common/monotonic.h"
#include "common/progress.h"
#include "common/signals.h"
#include "web/event_stream.h"
#include "web/web_access.h"
#include "web/web_files.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { LAST_EVENT_SECONDS = 5, LOOK_MILLISECONDS = 20 };

static struct {
    http_address address;
    web_access access;
    web_files files;
    stream_counts streams;
    web_stop_fn *stop;
    void *user;
    struct MHD_Daemon *daemon;
} server;

/* ---- the option */

/* The word after `status --web` or `plot --web` may also be a file, even one with the name 2026. */
static bool
resembles_address(const char *word)
{
    if (word[0] == '-' || strchr(word, '/') != NULL || access(word, F_OK) == 0)
        return false;
    return strchr(word, ':') != NULL || word[strspn(word, "0123456789.")] == '\0' || strcmp(word, "localhost") == 0;
}

void
web_page_want(web_page *self, const command *caller, const char *address)
{
    p2p_status st;

    memset(&server, 0, sizeof server);
    st = http_address_parse(&server.address, "web", address);
    if (st == P2P_OK)
        st = web_access_open(&server.access);
    if (st == P2P_OK)
        st = web_files_find(&server.files);
    if (st != P2P_OK)
        exit(command_failure(caller, st));
    self->wanted = true;
    self->address = address;
}

void
web_page_take(web_page *self, const command *caller, int argc, char **argv)
{
    const char *address = optarg;

    if (address == NULL)
        address = optind < argc && resembles_address(argv[optind]) ? argv[optind++] : "127.0.0.1";
    web_page_want(self, caller, address);
}

/* ---- requests */

static enum MHD_Result
answer_stop(web_page *self, struct MHD_Connection *request)
{
    const char *refusal = web_access_to_stop(&server.access, request);

    if (refusal != NULL)
        return http_send_text(request, MHD_HTTP_FORBIDDEN, refusal);
    dashboard_log(self->board, P2P_LOG_NOTICE, NO_RANK, "the web page requests a stop");
    if (server.stop(server.user) != P2P_OK)
        return http_send_text(request, MHD_HTTP_BAD_GATEWAY, p2p_last_error());
    return http_send_text(request, MHD_HTTP_ACCEPTED, "The run is stopping.\n");
}

/* Scripts and styles contain nothing about the run, so their URLs need no token. */
static enum MHD_Result
answer_get(web_page *self, struct MHD_Connection *request, const char *url)
{
    const bool events = strcmp(url, "/events") == 0;
    const char *refusal = events || strcmp(url, "/") == 0 ? web_access_to_see(&server.access, request) : NULL;

    if (refusal != NULL)
        return http_send_text(request, MHD_HTTP_FORBIDDEN, refusal);
    if (events)
        return http_send(request, MHD_HTTP_OK, "text/event-stream", event_stream_new(self->board, &server.streams));
    return web_files_send(&server.files, request, url);
}

static enum MHD_Result
answer(void *user, struct MHD_Connection *request, const char *url, const char *method, const char *version,
       const char *upload, size_t *upload_size, void **state)
{
    const bool stops = strcmp(url, "/stop") == 0 && server.stop != NULL;

    (void)version;
    (void)upload;
    (void)upload_size;
    (void)state;
    if (strcmp(method, stops ? "POST" : "GET") != 0)
        return http_send_text(request, MHD_HTTP_METHOD_NOT_ALLOWED, stops ? "Expected POST.\n" : "Expected GET.\n");
    return stops ? answer_stop(user, request) : answer_get(user, request, url);
}

/* ---- start and end */

static void
print_url(void)
{
    char name[256] = "";
    const bool named = server.address.wildcard && gethostname(name, sizeof name - 1) == 0;

    progress_clear();
    fprintf(stderr, "p2popt: web page at http://%s:%u/?token=%s\n", named ? name : server.address.host,
            server.address.port, server.access.token);
}

p2p_status
web_page_open(web_page *self, const dashboard_subject *subject, web_stop_fn *stop, void *user)
{
    p2p_status st;

    if (!self->wanted)
        return P2P_OK;
    server.stop = stop;
    server.user = user;
    st = dashboard_new(&self->board, subject);
    if (st == P2P_OK)
        st = http_start(&server.daemon, &server.address, answer, self);
    if (st == P2P_OK)
        print_url();
    else
        dashboard_destroy(&self->board);
    return st;
}

void
web_page_await_signal(void)
{
    signals_watch();
    fflush(stdout);
    fputs("p2popt: press Ctrl-C to stop the server.\n", stderr);
    while (!signals_stopped())
        poll(NULL, 0, 10 * LOOK_MILLISECONDS);
}

/* A short run ends before its user can open the page. */
static void
await_browser(void)
{
    signals_watch();
    fflush(stdout);
    fputs("p2popt: the run has ended. Open the web page to see it, or press Ctrl-C.\n", stderr);
    while (!signals_stopped() && server.streams.complete == 0)
        poll(NULL, 0, 10 * LOOK_MILLISECONDS);
}

void
web_page_close(web_page *self, const char *end)
{
    const double deadline = monotonic_seconds() + LAST_EVENT_SECONDS;
    const bool ends_by_itself =
        strcmp(end, "rounds") == 0 || strcmp(end, "tolerance") == 0 || strcmp(end, "failed") == 0;

    if (self->board == NULL)
        return;
    dashboard_end(self->board, end);
    while (server.streams.open > 0 && monotonic_seconds() < deadline)
        poll(NULL, 0, LOOK_MILLISECONDS);
    if (ends_by_itself && server.streams.complete == 0 && isatty(STDERR_FILENO) &&
        tcgetpgrp(STDIN_FILENO) == getpgrp())
        await_browser();
    MHD_stop_daemon(server.daemon);
    dashboard_destroy(&self->board);
}
