/* The meeting for a new generation, over loopback. Sites 0 to 2 are the old members, and site 3 is the guest. */
#include "core/transport/listener.h"
#include "runner.h"
#include "start/meeting/ticket.h"

#include <p2popt/meeting.h>
#include <p2popt/unstable/swarm_details.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { OLD = 3, SITES = 4 };

typedef struct {
    pthread_t thread;
    p2p_identity identity;
    p2p_meeting meeting;
    p2p_swarm *previous, *next;
    int declines, runs, has_agreed, saw_a_run;
    char newcomer[P2P_NAME_MAX], error[1024];
    p2p_status status;
} site;

static site sites[SITES];
static char ticket[P2PI_TICKET_TEXT];
static unsigned port;
static int stopped_early, is_over;

static int
load(const int *flag)
{
    return __atomic_load_n(flag, __ATOMIC_SEQ_CST);
}

static void
store(int *flag, int value)
{
    __atomic_store_n(flag, value, __ATOMIC_SEQ_CST);
}

static p2p_status
agree(void *user, p2p_swarm *offer, size_t rank, int again)
{
    site *self = user;

    (void)rank;
    if (!again)
        return P2P_ETIMEDOUT;
    if (p2p_swarm_node_name(offer, OLD) != NULL)
        strcpy(self->newcomer, p2p_swarm_node_name(offer, OLD));
    store(&self->has_agreed, !self->declines);
    return self->declines ? p2p_fail(P2P_EREFUSED, "no") : P2P_OK;
}

static int
is_running(void *user)
{
    return load(&((site *)user)->runs);
}

static void
stop(void *user)
{
    for (size_t i = 0; i < SITES; i++)
        if (!load(&sites[i].has_agreed))
            store(&stopped_early, 1);
    store(&((site *)user)->runs, 0);
}

/* A site that has missed a failed meeting would wait for the next one. */
static p2p_status
on_wait(void *user)
{
    (void)user;
    return load(&is_over) ? p2p_fail(P2P_EUSER, "over") : P2P_OK;
}

static void *
take_part(void *user)
{
    site *self = user;

    self->status = self->previous != NULL ? p2p_swarm_follow(&self->next, &self->meeting)
                                          : p2p_swarm_join(&self->next, ticket, &self->meeting);
    snprintf(self->error, sizeof self->error, "%s", self->status != P2P_OK ? p2p_last_error() : "");
    for (size_t i = 0; i < OLD; i++)
        self->saw_a_run |= load(&sites[i].runs);
    return NULL;
}

static void
start_others(void *user, size_t rank, const char *text)
{
    (void)user;
    ck_assert_uint_eq(rank, OLD);
    strcpy(ticket, text);
    for (size_t i = 1; i < SITES; i++)
        ck_assert_int_eq(pthread_create(&sites[i].thread, NULL, take_part, &sites[i]), 0);
}

/* The meeting gets a free port, as the port of node 0 or as its second port. */
static void
describe(int runs)
{
    char endpoint[64];
    int fd;

    ck_ok(p2pi_listener_bind(&fd, "tcp://127.0.0.1:23700", 1000));
    port = p2pi_listener_port(fd);
    close(fd);
    snprintf(endpoint, sizeof endpoint, "tcp://127.0.0.1:%u", runs ? port - 100 : port);
    for (size_t i = 0; i < OLD; i++) {
        ck_ok(p2p_swarm_from_text(&sites[i].previous, "text", "topology: star\nconnect-timeout: 100\n"));
        for (size_t k = 0; k < OLD; k++)
            ck_ok(p2p_swarm_add_identity(sites[i].previous, k == 0 ? endpoint : "nat", &sites[k].identity));
        sites[i].meeting.previous = sites[i].previous;
        sites[i].runs = runs;
    }
}

static void
set_up(void)
{
    memset(sites, 0, sizeof sites);
    stopped_early = is_over = 0;
    for (site *s = sites; s < sites + SITES; s++) {
        ck_ok(p2p_identity_new(&s->identity));
        s->meeting = (p2p_meeting){ .size = sizeof s->meeting,
                                    .identity = &s->identity,
                                    .name = "kiel",
                                    .host = "nat",
                                    .confirm = agree,
                                    .on_wait = on_wait,
                                    .is_running = is_running,
                                    .stop = stop,
                                    .user = s };
    }
    sites[0].meeting.host = NULL;
    sites[0].meeting.on_ticket = start_others;
}

static void
tear_down(void)
{
    for (site *s = sites; s < sites + SITES; s++) {
        p2p_swarm_destroy(&s->previous);
        p2p_swarm_destroy(&s->next);
        if (s->meeting.listen_fd > 0)
            close(s->meeting.listen_fd);
    }
}

static p2p_status
invite(void)
{
    const p2p_status st = p2p_swarm_invite(&sites[0].next, sites[0].previous, 1, &sites[0].meeting);

    store(&is_over, st != P2P_OK);
    for (size_t i = 1; i < SITES; i++)
        pthread_join(sites[i].thread, NULL);
    return st;
}

/* _i: whether the earlier run still lasts. */
START_TEST(old_members_need_no_ticket)
{
    char link[64];

    describe(_i);
    ck_ok(invite());
    snprintf(link, sizeof link, "3:%s", p2p_swarm_code(sites[0].previous).s);
    ck_assert_str_eq(p2p_swarm_get(sites[0].next, "previous"), link);
    for (size_t i = 1; i < SITES; i++) {
        ck_assert_msg(sites[i].status == P2P_OK, "%s", sites[i].error);
        ck_assert_str_eq(p2p_swarm_code(sites[i].next).s, p2p_swarm_code(sites[0].next).s);
        ck_assert_str_eq(p2p_swarm_public_key(sites[0].next, i), sites[i].identity.public_key);
        ck_assert_msg(!sites[i].saw_a_run, "site %zu has got its cards before the earlier run had ended", i);
    }
    ck_assert_str_eq(sites[1].newcomer, "kiel");
    ck_assert(!stopped_early);
    ck_assert_int_eq(sites[0].meeting.listen_fd > 0, !_i);
}
END_TEST

START_TEST(one_no_leaves_the_swarm_running)
{
    describe(1);
    sites[2].declines = 1;
    ck_fails(invite(), P2P_EREFUSED, "node 2 has not agreed");
    for (size_t i = 0; i < SITES; i++)
        ck_assert(sites[i].next == NULL && sites[i].runs == (i < OLD));
}
END_TEST

/* With this link, the guest would not know that it is new. */
static p2p_status
forge_link(void *user, p2p_swarm *swarm)
{
    (void)user;
    return p2p_swarm_set(swarm, "previous", "4:forged");
}

START_TEST(a_member_refuses_a_proposal_with_another_link)
{
    describe(0);
    sites[0].meeting.choose = forge_link;
    ck_fails(invite(), P2P_EREFUSED, "has not agreed");
    ck_assert(strstr(sites[1].error, "does not continue") != NULL ||
              strstr(sites[2].error, "does not continue") != NULL);
}
END_TEST

START_TEST(only_node_0_invites)
{
    describe(0);
    sites[1].meeting.host = NULL;
    sites[1].meeting.on_ticket = start_others;
    ck_fails(p2p_swarm_invite(&sites[1].next, sites[1].previous, 1, &sites[1].meeting), P2P_EINVAL, "only node 0");
    ck_fails(p2p_swarm_follow(&sites[0].next, &sites[0].meeting), P2P_EINVAL, "this site is node 0");
}
END_TEST

Suite *generation_suite(void);

Suite *
generation_suite(void)
{
    Suite *suite = suite_create("generation");
    TCase *tc = tcase_create("loopback");

    tcase_set_timeout(tc, 120);
    tcase_add_checked_fixture(tc, set_up, tear_down);
    tcase_add_loop_test(tc, old_members_need_no_ticket, 0, 2);
    tcase_add_test(tc, one_no_leaves_the_swarm_running);
    tcase_add_test(tc, a_member_refuses_a_proposal_with_another_link);
    tcase_add_test(tc, only_node_0_invites);
    suite_add_tcase(suite, tc);
    return suite;
}
