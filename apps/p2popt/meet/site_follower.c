#include "meet/site_follower.h"

#include "common/child.h"
#include "common/progress.h"
#include "common/signals.h"
#include "common/terminal.h"
#include "meet/site_generation.h"

#include <poll.h>
#include <stdio.h>
#include <unistd.h>

enum { PAUSE = 2000 /* milliseconds after a meeting has failed */ };

static child_process node;
static volatile sig_atomic_t is_interrupted;
static int has_agreed, needs_person;

/* ---- the node */

/* SIGHUP may only reopen the log of the node. */
static void
forward(int number)
{
    is_interrupted |= number != SIGHUP || node.pid == 0;
    child_signal(&node, number);
}

static int
run_node(void *site)
{
    return site_generation_run(site);
}

/* The meeting has ended its threads, so the child may go on without exec. */
static p2p_status
start_node(site_meeting *site)
{
    p2p_status st;

    signals_release();
    if ((st = child_fork(&node, run_node, site)) != P2P_OK)
        return st;
    signals_catch(forward);
    if (site->meeting.listen_fd > 0)
        close(site->meeting.listen_fd);
    site->node.saving.start = NULL;
    return P2P_OK;
}

static int
is_running(void *user)
{
    (void)user;
    return child_is_running(&node);
}

/* ---- the next meeting */

static p2p_status
on_wait(void *user)
{
    progress_postpone();
    if (is_interrupted || needs_person || (!is_running(user) && !has_agreed))
        return p2p_fail(P2P_EUSER, "this site no longer follows");
    return P2P_OK;
}

/* A no would end the meeting of all sites. The follower only leaves, so that a person can answer. */
static p2p_status
leave_unless_agreed(const site_meeting *site, p2p_status st)
{
    if (st == P2P_OK)
        return P2P_OK;
    terminal_line(stderr,
                  "p2popt join: warning: --follow does not agree to the new generation: %s. To decide, run: "
                  "p2popt join --into %s",
                  p2p_last_error(), site->folder.path);
    needs_person = 1;
    return P2P_ETIMEDOUT;
}

static p2p_status
agree(void *user, p2p_swarm *next, size_t rank, int again)
{
    const site_meeting *site = user;
    const char *change = site_generation_change(site->previous, next);

    return leave_unless_agreed(site, change != NULL ? p2p_fail(P2P_EREFUSED, "the inviter changes the key %s", change)
                                                    : site_generation_agree(user, next, rank, again));
}

static p2p_status
confirm(void *user, p2p_swarm *next, size_t rank, int again)
{
    const p2p_status st = site_generation_confirm(user, next, rank, again);

    has_agreed = st == P2P_OK;
    return leave_unless_agreed(user, st);
}

/* Each new site of a robust swarm could be an attacker more than it tolerates. */
static int
may_follow(site_meeting *site)
{
    if (site_generation_read(site) != P2P_OK) {
        terminal_line(stderr, "p2popt join: warning: --follow ends: %s", p2p_last_error());
        return 0;
    }
    if (p2p_swarm_tolerated(site->previous) > 0)
        terminal_line(stderr, "p2popt join: warning: --follow does nothing in a robust swarm: each site approves a "
                              "new generation by p2popt join --into");
    site->meeting.is_running = is_running;
    site->meeting.on_wait = on_wait;
    site->meeting.agree = agree;
    site->meeting.confirm = confirm;
    site->review.asks = site->review.has_terminal = site->review.was_allowed = 0;
    return p2p_swarm_tolerated(site->previous) == 0;
}

/* Returns the next description, or NULL. The folder is read each time, because p2popt admit may have changed a key. */
static p2p_swarm *
await_generation(site_meeting *site)
{
    p2p_swarm *next = NULL;

    for (has_agreed = 0; on_wait(site) == P2P_OK && may_follow(site); poll(NULL, 0, PAUSE)) {
        const p2p_status st = p2p_swarm_follow(&next, &site->meeting);

        has_agreed = 0;
        if (st == P2P_OK || st == P2P_EUSER)
            break;
        terminal_line(stderr, "p2popt join: warning: there is no new generation: %s", p2p_last_error());
        if (st == P2P_EINVAL)
            break;
    }
    return next;
}

int
site_follower_run(site_meeting *site)
{
    p2p_swarm *next;
    p2p_status st = start_node(site);
    int status;

    while (st == P2P_OK && (next = await_generation(site)) != NULL) {
        if ((status = site_meeting_end(site, &next, P2P_OK)) != EXIT_OK)
            return status;
        st = start_node(site);
    }
    p2p_identity_clear(&site->identity);
    child_wait(&node);
    if (st != P2P_OK)
        return command_failure(site->cmd, st);
    return node.signal == 0 ? node.exit_status : EXIT_RUN;
}
