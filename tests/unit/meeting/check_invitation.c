/*
 * Forms swarms by invitation over the loopback interface. Each ticket that the inviter issues starts the next guest
 * on a thread. The host "nat" means that a site accepts no connections.
 */
#include "core/transport/listener.h"
#include "runner.h"
#include "start/meeting/door.h"
#include "start/meeting/proposal.h"
#include "start/meeting/secret_meeting.h"
#include "start/meeting/visit.h"

#include <p2popt/internal/all.h>
#include <p2popt/internal/swarm_details.h>
#include <pthread.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <zmq.h>

enum { GUESTS_MAX = 4 };

typedef struct {
    pthread_t thread;
    p2p_identity identity;
    p2p_invitation_config meeting;
    char ticket[P2PI_TICKET_TEXT], log[4096], error[1024], seeds[16];
    int declines, poses;
    p2p_swarm *swarm;
    p2p_status status;
} site;

static site inviter, guests[GUESTS_MAX];
static size_t started;
static char shown_code[32];

static void
keep_line(void *user, p2p_log_level level, size_t rank, const char *line)
{
    site *self = user;

    (void)level, (void)rank;
    snprintf(self->log + strlen(self->log), sizeof self->log - strlen(self->log), "%s\n", line);
}

/*
 * The consent callback. It defers its answer until the second call, as a slow user would. It then appends the offer's
 * seed to `seeds`, which thus records the offers that the site has seen.
 */
static p2p_status
agree(void *user, p2p_swarm *offer, size_t rank, int again)
{
    site *self = user;

    (void)rank;
    if (!again)
        return P2P_EAGAIN;
    strcat(self->seeds, p2p_swarm_get(offer, "seed"));
    return self->declines ? p2p_fail(P2P_EREFUSED, "not with me") : P2P_OK;
}

static void
prepare(site *self, const char *name)
{
    ck_ok(p2p_identity_new(&self->identity));
    self->meeting = (p2p_invitation_config){ .size = sizeof self->meeting,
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
    p2p_peer *records;

    p2pi_ticket_parse(&ticket, self->ticket);
    p2pi_peer_record_make(&visit.record, "victim", "nat", &guests[GUESTS_MAX - 1].identity);
    return p2pi_visit_run(&visit, &records);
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
    ck_text_eq(p2p_swarm_code(guest->swarm).s, p2p_swarm_code(inviter.swarm).s);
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
refuse_a(void *user, const p2p_peer *guest, const char *code, int again)
{
    (void)user;
    snprintf(shown_code, sizeof shown_code, "%s", code);
    if (!again)
        return P2P_EAGAIN;
    return strcmp(guest->name, "a") == 0 ? P2P_EREFUSED : P2P_OK;
}

/* There is one free place. The inviter rejects guest a, guest b declines the settings, and guest c joins. */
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

/* The forged peer record is refused without using up the ticket, so the guest can then join with its real key. */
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

/* The seed changes from 2 to 3 when the guest's endpoint becomes known, so the inviter is asked about both. */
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
    p2p_peer own, all[GUESTS_MAX];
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
        ck_ok(p2pi_peer_record_make(&r->own, NULL, "nat", &r->identity));
        r->meeting = (p2pi_secret_meeting){ .address = address,
                                            .secret = "a random secret",
                                            .rank = i,
                                            .nodes = GUESTS_MAX,
                                            .identity = &r->identity,
                                            .record = &r->own,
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

/* ---- attackers that look for a secret key */

static uint8_t loot[1 << 16]; /* all bytes that the attacker has received */
static size_t loot_len;

static void
record(const void *bytes, size_t len)
{
    ck_assert_uint_le(loot_len + len, sizeof loot);
    memcpy(loot + loot_len, bytes, len);
    loot_len += len;
}

static bool
loot_contains(const void *bytes, size_t len)
{
    for (size_t at = 0; at + len <= loot_len; at++)
        if (memcmp(loot + at, bytes, len) == 0)
            return true;
    return false;
}

/* Looks for either half of a key, in binary, in Z85 and in hexadecimal. */
static bool
loot_has_key(const char *z85)
{
    uint8_t key[32];
    char hex[2 * sizeof key + 1];
    bool is_found = false;

    ck_assert_ptr_nonnull(zmq_z85_decode(key, z85));
    sodium_bin2hex(hex, sizeof hex, key, sizeof key);
    for (size_t half = 0; half < 2; half++)
        is_found |= loot_contains(key + 16 * half, 16) || loot_contains(z85 + 20 * half, 20) ||
                    loot_contains(hex + 32 * half, 32);
    return is_found;
}

/* Answers each knock with the offer, and consent with invalid peer records. Returns true if the guest has consented. */
static bool
interrogate(p2pi_door *door, const char *offer)
{
    p2pi_knock knock = { .stance = P2PI_GUEST_WAITS };
    bool has_agreed = false;
    p2pi_delivery got;

    while (knock.stance != P2PI_GUEST_LEAVES) {
        p2pi_reply reply = { .kind = P2PI_REPLY_OFFER, .rank = 1, .nodes = 2, .text = { offer, strlen(offer) } };

        if (!p2pi_door_receive(door, &got, 1000))
            continue;
        record(got.bytes, got.len);
        ck_ok(p2pi_knock_decode(&knock, got.bytes, got.len));
        has_agreed |= knock.stance == P2PI_GUEST_AGREES;
        if (knock.stance == P2PI_GUEST_AGREES)
            reply.kind = P2PI_REPLY_PEER_RECORDS;
        if (knock.stance == P2PI_GUEST_LEAVES)
            reply = (p2pi_reply){ .kind = P2PI_REPLY_REFUSAL, .number = P2PI_REFUSED_ENDED, .text = { "", 0 } };
        p2pi_door_send(door, &got.from, &reply);
    }
    return has_agreed;
}

/*
 * The inviter decrypts all that the guest sends. It obtains consent (0), or names the guest's key file in a setting,
 * in the hope that an error message quotes the file. Finding the public key shows that the search works.
 */
START_TEST(an_inviter_cannot_extract_a_secret_key)
{
    static const char *const settings[] = { "name", "data", "topology", "mixing" };
    char path[] = "/tmp/p2popt-key-XXXXXX", offer[100];
    const int file = mkstemp(path);
    p2pi_ticket ticket = { .secret = "of the ticket", .expiry = UINT32_MAX };
    char text[P2PI_TICKET_TEXT];
    p2pi_door *door;

    ck_assert_int_gt(dprintf(file, "%s\n", guests[0].identity.secret_key), 0);
    close(file);
    snprintf(offer, sizeof offer, "%c\f%s: %s\n", P2PI_STEP_SETTINGS, settings[_i], _i == 0 ? "harmless" : path);
    ck_ok(p2pi_listener_open(&inviter.meeting.listen_fd, ticket.address, "lo", NULL));
    strcpy(ticket.key, inviter.identity.public_key);
    p2pi_ticket_format(&ticket, text);
    ck_ok(p2pi_door_open(&door, &inviter.meeting, ticket.address, 1, 0));
    loot_len = 0;
    start_guest(NULL, 1, text);
    const bool has_agreed = interrogate(door, offer);

    pthread_join(guests[0].thread, NULL);
    p2pi_door_close(&door);
    unlink(path);
    ck_assert_msg(has_agreed == (_i == 0), "%s", guests[0].error);
    ck_assert(loot_has_key(guests[0].identity.public_key));
    ck_assert(!loot_has_key(guests[0].identity.secret_key));
}
END_TEST

enum { GATHERED_MAX = 1024 };

typedef struct {
    size_t calls;
    char forged[2][GATHERED_MAX]; /* the attacker's contributions to the two calls */
} hostile_launcher;

/* The attacker prepares its contributions as a rank 0 of its own, whose partner is the one that it has recorded. */
static p2p_status
gather_as_attacker(void *user, const void *own, size_t length, void *all)
{
    hostile_launcher *self = user;

    ck_assert(self->calls < 2 && length <= GATHERED_MAX);
    memcpy(self->forged[self->calls], own, length);
    memcpy(all, own, length);
    memset((char *)all + length, 0, length);
    if (self->calls++ == 0)
        memcpy((char *)all + length, loot, length);
    return P2P_OK;
}

static p2p_status
gather_as_victim(void *user, const void *own, size_t length, void *all)
{
    hostile_launcher *self = user;

    ck_assert(self->calls < 2 && length <= GATHERED_MAX);
    record(own, length);
    memcpy(all, self->forged[self->calls++], length);
    memcpy((char *)all + length, own, length);
    return P2P_OK;
}

static p2p_status
gather_with(hostile_launcher *launcher, size_t rank, p2p_identity *identity)
{
    p2p_launch launch = { .size = sizeof launch, .interface = "lo", .user = launcher };
    p2p_swarm *swarm;

    launcher->calls = 0;
    ck_ok(p2p_swarm_new(&swarm));
    const p2p_status st =
        p2p_swarm_bootstrap_allgather(swarm, rank, 2, rank == 0 ? gather_as_attacker : gather_as_victim, &launch);

    *identity = launch.identity;
    if (launch.listen_fd > 0)
        close(launch.listen_fd);
    p2p_swarm_destroy(&swarm);
    return st;
}

/*
 * The attacker controls the all-gather. It makes the first start of rank 1 fail, and then poses as rank 0. It also
 * looks into the rank's working, home and temporary folder, which must stay empty.
 */
START_TEST(a_launcher_cannot_extract_a_secret_key)
{
    char folder[] = "/tmp/p2popt-rank-XXXXXX";
    hostile_launcher launcher = { 0 };
    p2p_identity attacker, victim;

    ck_assert(mkdtemp(folder) != NULL && chdir(folder) == 0);
    ck_assert(setenv("HOME", folder, 1) == 0 && setenv("TMPDIR", folder, 1) == 0 && unsetenv("P2POPT_SECRET") == 0);
    loot_len = 0;
    ck_fails(gather_with(&launcher, 1, &victim), P2P_EPROTO, "the peer record of rank 0");
    ck_ok(gather_with(&launcher, 0, &attacker));
    ck_ok(gather_with(&launcher, 1, &victim));
    ck_assert(loot_has_key(victim.public_key));
    ck_assert(!loot_has_key(victim.secret_key));
    ck_assert(chdir("/") == 0 && rmdir(folder) == 0);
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
    tcase_add_loop_test(tc, an_inviter_cannot_extract_a_secret_key, 0, 4);
    tcase_add_test(tc, a_launcher_cannot_extract_a_secret_key);
    suite_add_tcase(s, tc);
    return s;
}
