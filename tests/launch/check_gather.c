/*
 * p2p_swarm_bootstrap_allgather with two ranks in one thread. Each rank gets the bytes that the other one has sent
 * before.
 */
#include "runner.h"

#include <p2popt/internal/all.h>
#include <stdlib.h>
#include <unistd.h>

enum { LONGEST = 1024 };

typedef struct {
    size_t rank, calls;
    p2p_swarm *swarm;
    p2p_launch launch;
} rank_state;

static char sent[2][2][LONGEST]; /* by call and rank */
static rank_state ranks[2];

static p2p_status
gather(void *user, const void *own, size_t length, void *all)
{
    rank_state *self = user;

    ck_assert(self->calls < 2 && length <= LONGEST);
    memcpy(sent[self->calls][self->rank], own, length);
    for (size_t rank = 0; rank < 2; rank++)
        memcpy((char *)all + rank * length, sent[self->calls][rank], length);
    self->calls++;
    return P2P_OK;
}

static p2p_status
prepare(void *user, p2p_swarm *swarm, size_t nodes)
{
    ck_assert(user == &ranks[0] && nodes == 2);
    return p2p_swarm_set(swarm, "rounds", "77");
}

static void
clear(rank_state *self)
{
    if (self->launch.listen_fd > 0)
        close(self->launch.listen_fd);
    p2p_swarm_destroy(&self->swarm);
    memset(self, 0, sizeof *self);
}

static p2p_status
start(size_t rank)
{
    rank_state *self = &ranks[rank];

    clear(self);
    self->rank = rank;
    self->launch = (p2p_launch){ .size = sizeof self->launch, .interface = "lo", .prepare = prepare, .user = self };
    ck_ok(p2p_swarm_new(&self->swarm));
    return p2p_swarm_bootstrap_allgather(self->swarm, rank, 2, gather, &self->launch);
}

static void
setup(void)
{
    memset(sent, 0, sizeof sent);
    setenv("P2POPT_SECRET", "0123456789abcdef", 1);
    ck_fails(start(1), P2P_EPROTO, "the peer record of rank 0 of 2");
    ck_ok(start(0));
}

static void
teardown(void)
{
    clear(&ranks[0]);
    clear(&ranks[1]);
}

START_TEST(a_rank_gets_the_card_and_the_settings_of_rank_0)
{
    ck_ok(start(1));
    ck_assert_uint_eq(ranks[1].launch.rank, 1);
    for (size_t rank = 0; rank < 2; rank++)
        ck_assert_str_eq(p2p_swarm_public_key(ranks[1].swarm, rank), ranks[rank].launch.identity.public_key);
    ck_assert_str_eq(p2p_swarm_endpoint(ranks[1].swarm, 0), p2p_swarm_endpoint(ranks[0].swarm, 0));
    ck_assert_str_eq(p2p_swarm_get(ranks[1].swarm, "rounds"), "77");
    ck_fails(p2p_swarm_bootstrap_allgather(ranks[1].swarm, 1, 2, gather, &ranks[1].launch), P2P_EINVAL,
             "one without nodes");
}
END_TEST

START_TEST(changed_settings_are_refused)
{
    strstr(sent[1][0], "77")[0] = '8';
    ck_fails(start(1), P2P_EREFUSED, "the settings of rank 0 were altered");
    ck_assert_int_eq(ranks[1].launch.listen_fd, 0);
}
END_TEST

START_TEST(each_byte_of_a_card_is_authenticated)
{
    size_t length = LONGEST;

    while (sent[0][0][length - 1] == 0)
        length--;
    for (size_t i = 0; i < length; i++) {
        sent[0][0][i] ^= 1;
        ck_assert_msg(start(1) != P2P_OK, "byte %zu", i);
        sent[0][0][i] ^= 1;
    }
    ck_ok(start(1));
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("gather");
    TCase *tc = tcase_create("gather");

    tcase_add_checked_fixture(tc, setup, teardown);
    tcase_add_test(tc, a_rank_gets_the_card_and_the_settings_of_rank_0);
    tcase_add_test(tc, changed_settings_are_refused);
    tcase_add_test(tc, each_byte_of_a_card_is_authenticated);
    suite_add_tcase(suite, tc);
    return run_suites(1, &suite);
}
