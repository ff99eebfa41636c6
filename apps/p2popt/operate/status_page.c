/* p2popt status --web: serves the dashboard for a swarm whose nodes run elsewhere. */
#include "operate/status_page.h"

#include "common/certificate.h"
#include "common/signals.h"
#include "web/swarm_poll.h"

#include <string.h>
#include <unistd.h>

enum { STOP_SECONDS = 5 };

typedef struct {
    p2p_swarm *swarm;
    p2p_identity identity;
    size_t rank; /* of the identity; 0 without security */
    const char *swarm_file;
    bool may_use_others; /* no --key has chosen the node */
    const web_page *page;
} own_node;

typedef struct {
    char s[4400];
} key_path;

static key_path
key_path_of(const own_node *self, size_t rank)
{
    const char *slash = strrchr(self->swarm_file, '/');
    key_path path;

    snprintf(path.s, sizeof path.s, "%.*snode-%s.cert_secret",
             slash != NULL ? (int)(slash + 1 - self->swarm_file) : 0, self->swarm_file,
             site_file_name(self->swarm, rank).s);
    return path;
}

static bool
has_keys(const own_node *self)
{
    return strcmp(p2p_swarm_get(self->swarm, "security"), "curve") == 0;
}

/* With a robust aggregator, the button stops only the node that the page names. */
static bool
may_stop(const own_node *self, size_t rank)
{
    if (rank == self->rank)
        return true;
    if (!self->may_use_others || p2p_swarm_tolerated(self->swarm) > 0)
        return false;
    return !has_keys(self) || access(key_path_of(self, rank).s, R_OK) == 0;
}

static p2p_status
stop_through(const own_node *self, size_t rank)
{
    p2p_identity identity = self->identity;
    p2p_status st =
        rank != self->rank && has_keys(self) ? certificate_read(key_path_of(self, rank).s, &identity) : P2P_OK;

    if (st == P2P_OK)
        st = p2p_swarm_stop(self->swarm, &identity, p2p_swarm_endpoint(self->swarm, rank), STOP_SECONDS, NULL);
    p2p_identity_clear(&identity);
    return st;
}

/* Any one node stops the swarm, but each obeys only its own key. */
static p2p_status
on_stop(void *user)
{
    const own_node *self = user;
    const size_t count = p2p_swarm_size(self->swarm);
    p2p_status st = P2P_OK;

    for (size_t k = 0; k < count; k++) {
        const size_t rank = (self->rank + k) % count;

        if (!dashboard_replies(self->page->board, rank) || !may_stop(self, rank))
            continue;
        st = stop_through(self, rank);
        if (st == P2P_OK)
            return P2P_OK;
    }
    P2P_TRY(st);
    return stop_through(self, self->rank);
}

static p2p_status
read_identity(own_node *self, const char *certificate)
{
    P2P_TRY(certificate_read(certificate, &self->identity));
    if (p2p_swarm_rank_of(self->swarm, self->identity.public_key, &self->rank) == P2P_OK)
        return P2P_OK;
    return p2p_fail(P2P_EREFUSED, "%s: no node in the swarm configuration has this key", certificate);
}

static p2p_status
find_identity(own_node *self, const char *swarm_file)
{
    const char *only = certificate_find(swarm_file);

    for (size_t i = 0; i < p2p_swarm_size(self->swarm); i++) {
        const key_path path = key_path_of(self, i);

        if (access(path.s, R_OK) == 0) {
            fprintf(stderr, "p2popt status: notice: using %s. --key selects another key pair\n", path.s);
            return read_identity(self, path.s);
        }
    }
    if (only != NULL)
        return read_identity(self, only);
    return p2p_fail(P2P_EINVAL, "%s: its folder has no node-I.cert_secret: expected --key FILE", swarm_file);
}

static p2p_status
serve(own_node *self, web_page *page)
{
    const dashboard_subject subject = { .command = "status", .swarm = self->swarm, .rank = self->rank };
    swarm_poll *poll = NULL;
    p2p_status st;

    signals_watch_once();
    st = web_page_open(page, &subject, on_stop, self);
    if (st == P2P_OK)
        st = swarm_poll_new(&poll, self->swarm, &self->identity, NO_RANK, page->board);
    while (st == P2P_OK && !signals_stopped()) {
        dashboard_point_of_means(page->board);
        sleep(1);
    }
    swarm_poll_destroy(&poll);
    web_page_close(page, "closed");
    return st;
}

static p2p_status
take_identity(own_node *self, const char *swarm_file, const char *certificate)
{
    const char *security = p2p_swarm_get(self->swarm, "security");

    if (has_keys(self))
        return certificate != NULL ? read_identity(self, certificate) : find_identity(self, swarm_file);
    if (certificate == NULL)
        return P2P_OK;
    return p2p_fail(P2P_EINVAL, "%s: security %s has no encryption: expected security curve, or no --key", swarm_file,
                    security);
}

p2p_status
status_page_serve(web_page *page, const char *swarm_file, const char *certificate)
{
    own_node self = { .swarm_file = swarm_file, .may_use_others = certificate == NULL, .page = page };
    p2p_status st = p2p_swarm_read(&self.swarm, swarm_file);

    if (st == P2P_OK)
        st = take_identity(&self, swarm_file, certificate);
    if (st == P2P_OK)
        st = serve(&self, page);
    p2p_identity_clear(&self.identity);
    p2p_swarm_destroy(&self.swarm);
    return st;
}
