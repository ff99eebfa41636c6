/* Meetings over loopback. The inviter starts a thread for each of its tickets. */
#include "core/transport/listener.h"
#include "runner.h"
#include "start/meeting/secret_meeting.h"
#include "start/meeting/visit.h"

#include <p2popt/internal/swarm_details.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { GUESTS_MAX = 4 };

typedef struct {
    pthread_t thread;
    p2p_identity identity;
    p2p_meeting meeting;
    char ticket[P2PI_TICKET_TEXT], log[4096], error[1024], seeds[16];
    int declines, poses;
    p2p_swarm *swarm;
    p2p_status status;
} site;

static site inviter, guests[GUESTS_MAX];
static size_t started;
static char shown_code[32];

static void
keep_line(void *user, int level, size_t rank, const char *line)
{
    site *self = user;

    (void)level, (void)rank;
    snprintf(self->log + strlen(self->log), sizeof self->log - strlen(self->log), "%s\n", line);
}

/* Each question is answered at its second call. */
static p2p_status
agree(void *user, p2p_swarm *offer, size_t rank, int again)
{
    site *self = user;

    (void)rank;
    if (!again)
        return P2P_ETIMEDOUT;
    strcat(self->seeds, p2p_swarm_get(offer, "seed"));
    return self->declines ? p2p_fail(P2P_EREFUSED, "not with me") : P2P_OK;
}

static void
prepare(site *self, const char *name)
{
    ck_ok(p2p_identity_new(&self->identity));
    self->meeting = (p2p_meeting){ .size = sizeof self->meeting,
                                   .identity = &self->identity,
                                   .name = name,
                                   .agree = agree,
                                   .on_log = keep_line,
                                   .user = self };
}

/* The guest shows a card with the key of another site. */
static p2p_status
pose(site *self)
{
    p2pi_ticket ticket;
    p2pi_visit visit = { .meeting = &self->meeting, .ticket = &ticket };
    p2p_card *cards;

    p2pi_ticket_parse(&ticket, self->ticket);
    p2pi_card_make(&visit.card, "victim", "nat", &guests[GUESTS_MAX - 1].identity);
    return p2pi_visit_run(&visit, &cards);
}

static void *
join(void *user)
{
    site *self = user;

    if (self->poses && pose(self) != P2P_OK)
        snprintf(self->error, sizeof self->error, "%s", p2p_last_error());
    if ((self->status = p2p_swarm_join(&self->swarm, self->ticket, &self->meeting)) != P2P_OK)
        snprintf(self->error, sizeof self->error, "%s", p2p_last_error());
    return NULL;
}

static void
start_guest(void *user, size_t rank, const char *ticket)
{
    site *guest = &guests[started++];

    (void)user, (void)rank;
    ck_assert_uint_le(started, GUESTS_MAX);
    strcpy(guest->ticket, ticket);
    ck_assert_int_eq(pthread_create(&guest->thread, NULL, join, guest), 0);
}

static void
set_up(void)
{
    static const char *const names[] = { "a", "b", "c", "d" };

    memset(guests, 0, sizeof guests);
    inviter = guests[0];
    started = 0;
    for (size_t i = 0; i < GUESTS_MAX; i++)
        prepare(&guests[i], names[i]);
    prepare(&inviter, "inviter");
    inviter.meeting.host = "127.0.0.1";
    inviter.meeting.on_ticket = start_guest;
}

static void
tear_down(void)
{
    for (size_t i = 0; i <= started; i++) {
        site *self = i < started ? &guests[i] : &inviter;

        p2p_swarm_destroy(&self->swarm);
        if (self->meeting.listen_fd > 0)
            close(self->meeting.listen_fd);
    }
}

static p2p_status
invite(size_t count)
{
    p2p_swarm *settings;

    ck_ok(p2p_swarm_new(&settings));
    inviter.status = p2p_swarm_invite(&inviter.swarm, settings, count, &inviter.meeting);
    p2p_swarm_destroy(&settings);
    for (size_t i = 0; i < started; i++)
        pthread_join(guests[i].thread, NULL);
    return inviter.status;
}

static void
check_member(const site *guest, size_t rank)
{
    ck_assert_msg(guest->status == P2P_OK, "%s", guest->error);
    ck_assert_str_eq(p2p_swarm_public_key(inviter.swarm, rank), guest->identity.public_key);
    ck_assert_str_eq(p2p_swarm_node_name(inviter.swarm, rank), guest->meeting.name);
    ck_assert_str_eq(p2p_swarm_code(guest->swarm).s, p2p_swarm_code(inviter.swarm).s);
    ck_assert_ptr_nonnull(strstr(guest->log, p2p_swarm_code(inviter.swarm).s));
}

START_TEST(all_sites_get_one_description)
{
    guests[1].meeting.host = "nat";
    ck_ok(invite(2));
    check_member(&inviter, 0);
    check_member(&guests[0], 1);
    check_member(&guests[1], 2);
    ck_assert_uint_eq((unsigned)atoi(strrchr(p2p_swarm_endpoint(inviter.swarm, 1), ':') + 1),
                      p2pi_listener_port(guests[0].meeting.listen_fd));
    ck_assert_int_eq(guests[1].meeting.listen_fd, 0);
    ck_assert_str_eq(guests[0].seeds, "1");
    ck_assert_str_eq(inviter.seeds, "1");
}
END_TEST

static p2p_status
refuse_a(void *user, const p2p_card *guest, const char *code, int again)
{
    (void)user;
    snprintf(shown_code, sizeof shown_code, "%s", code);
    if (!again)
        return P2P_ETIMEDOUT;
    return strcmp(guest->name, "a") == 0 ? P2P_EREFUSED : P2P_OK;
}

START_TEST(the_invitation_goes_on_after_each_no)
{
    inviter.meeting.approve = refuse_a;
    guests[1].declines = 1;
    ck_ok(invite(1));
    ck_assert_int_eq(guests[0].status, P2P_EREFUSED);
    ck_assert_ptr_nonnull(strstr(guests[0].error, "has not approved"));
    ck_assert_msg(guests[0].seeds[0] == '\0', "a guest has seen the settings before its approval");
    ck_assert_str_eq(guests[1].error, "not with me");
    ck_assert_ptr_nonnull(strstr(inviter.log, "node 1 (b) has not accepted the settings"));
    check_member(&guests[2], 1);
    ck_assert_ptr_nonnull(strstr(guests[2].log, shown_code));
}
END_TEST

START_TEST(a_guest_cannot_show_the_key_of_another)
{
    guests[0].poses = 1;
    ck_ok(invite(1));
    ck_assert_ptr_nonnull(strstr(guests[0].error, "the guest's peer record is invalid"));
    check_member(&guests[0], 1);
}
END_TEST

static p2p_status
choose_by_endpoints(void *user, p2p_swarm *swarm)
{
    (void)user;
    return p2p_swarm_set(swarm, "seed", p2p_swarm_endpoint(swarm, 1) != NULL ? "3" : "2");
}

START_TEST(changed_settings_need_a_new_consent)
{
    inviter.meeting.choose = choose_by_endpoints;
    ck_ok(invite(1));
    check_member(&guests[0], 1);
    ck_assert_str_eq(inviter.seeds, "23");
    ck_assert_ptr_nonnull(strchr(guests[0].seeds, '3'));
    ck_assert_str_eq(p2p_swarm_get(guests[0].swarm, "seed"), "3");
}
END_TEST

START_TEST(guests_that_cannot_reach_each_other_get_a_star)
{
    guests[0].meeting.host = guests[1].meeting.host = "nat";
    ck_ok(invite(2));
    check_member(&guests[0], 1);
    ck_assert_str_eq(p2p_swarm_get(guests[0].swarm, "topology"), "star");
}
END_TEST

static p2p_status
decline(void *user, p2p_swarm *swarm, size_t rank, int again)
{
    (void)user, (void)swarm, (void)rank, (void)again;
    return p2p_fail(P2P_EREFUSED, "not these members");
}

START_TEST(guests_learn_of_a_failed_invitation)
{
    inviter.meeting.confirm = decline;
    ck_fails(invite(2), P2P_EREFUSED, "not these members");
    ck_assert_ptr_nonnull(strstr(guests[0].error, "ended without a swarm"));
    ck_assert_ptr_nonnull(strstr(guests[1].log, "node 0 (inviter) has left"));
}
END_TEST

typedef struct {
    pthread_t thread;
    p2p_identity identity;
    p2p_card own, all[GUESTS_MAX];
    char *note;
    p2pi_secret_meeting meeting;
    p2p_status status;
} ranked;

static void *
meet(void *user)
{
    ranked *self = user;

    self->status = p2pi_meet_with_secret(&self->meeting, self->all);
    return NULL;
}

START_TEST(ranks_with_a_secret_gather_their_cards)
{
    static ranked ranks[GUESTS_MAX];
    char address[P2PI_LISTENER_ENDPOINT];
    int fd;

    ck_ok(p2pi_listener_bind(&fd, "tcp://127.0.0.1:15600", 1000));
    snprintf(address, sizeof address, "tcp://127.0.0.1:%u", p2pi_listener_port(fd));
    close(fd);
    for (size_t i = GUESTS_MAX; i-- > 0;) {
        ranked *r = &ranks[i];

        ck_ok(p2p_identity_new(&r->identity));
        ck_ok(p2pi_card_make(&r->own, NULL, "nat", &r->identity));
        r->meeting = (p2pi_secret_meeting){ .address = address,
                                            .secret = "a random secret",
                                            .rank = i,
                                            .nodes = GUESTS_MAX,
                                            .identity = &r->identity,
                                            .card = &r->own,
                                            .seconds = 600,
                                            .note = "note\n",
                                            .note_out = &r->note,
                                            .on_log = NULL,
                                            .user = NULL };
        ck_assert_int_eq(pthread_create(&r->thread, NULL, meet, r), 0);
    }
    for (size_t i = 0; i < GUESTS_MAX; i++) {
        pthread_join(ranks[i].thread, NULL);
        ck_assert_int_eq(ranks[i].status, P2P_OK);
        ck_assert_pstr_eq(ranks[i].note, i > 0 ? "note\n" : NULL);
        for (size_t k = 0; k < GUESTS_MAX; k++)
            ck_assert_str_eq(ranks[i].all[k].public_key, ranks[k].identity.public_key);
        free(ranks[i].note);
    }
}
END_TEST

Suite *
invitation_suite(void)
{
    Suite *s = suite_create("invitation");
    TCase *tc = tcase_create("invitation");

    tcase_add_checked_fixture(tc, set_up, tear_down);
    tcase_add_test(tc, all_sites_get_one_description);
    tcase_add_test(tc, the_invitation_goes_on_after_each_no);
    tcase_add_test(tc, a_guest_cannot_show_the_key_of_another);
    tcase_add_test(tc, changed_settings_need_a_new_consent);
    tcase_add_test(tc, guests_that_cannot_reach_each_other_get_a_star);
    tcase_add_test(tc, guests_learn_of_a_failed_invitation);
    tcase_add_test(tc, ranks_with_a_secret_gather_their_cards);
    suite_add_tcase(s, tc);
    return s;
}
