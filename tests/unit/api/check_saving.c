/* An application saves its node while the node is waiting for a gradient, and resumes from that checkpoint. */
#include "applications.h"

#include <p2popt/internal/listing.h>
#include <poll.h>
#include <stdlib.h>
#include <unistd.h>

enum { SAVED_ROUND = 5 };

static char folder[32];

static const char *
file_of(size_t rank, const char *suffix)
{
    static char path[96];

    snprintf(path, sizeof path, "%s/node-%zu.checkpoint%s", folder, rank, suffix);
    return path;
}

static void
make_folder(void)
{
    ck_assert_ptr_nonnull(mkdtemp(strcpy(folder, "/tmp/p2popt-saving-XXXXXX")));
}

static void
remove_folder(void)
{
    close_apps();
    for (size_t i = 0; i < 2 * NODES; i++)
        unlink(file_of(i / 2, i % 2 ? ".previous" : ""));
    rmdir(folder);
}

/* Returns the number of checkpoints. The applications try to save at every gradient request of one round. */
static size_t
run_and_save(void)
{
    size_t saved = 0;

    for (size_t ended = 0, waiting = 0; ended < NODES; poll(NULL, 0, waiting + ended == NODES)) {
        ended = waiting = 0;
        for (application *p = apps; p < apps + NODES; p++) {
            ck_ok(p2p_node_step(p->node, &p->event));
            ended += p->event.kind == P2P_EVENT_END;
            waiting += p->event.kind == P2P_EVENT_WAIT;
            if (p->event.kind != P2P_EVENT_GRADIENT)
                continue;
            if (p->event.round == SAVED_ROUND)
                saved += p2p_node_checkpoint(p->node, file_of(p->config.rank, "")) == P2P_OK;
            compute(p);
            ck_ok(p2p_node_submit_layer(p->node, P2P_ALL_LAYERS));
        }
    }
    return saved;
}

/* Resumes the finished nodes from the checkpoints of SAVED_ROUND, and expects the same final bits. */
static void
check_resumption(const char *method)
{
    double expected[NODES][DIM];

    for (size_t i = 0; i < NODES; i++) {
        memcpy(expected[i], apps[i].x, sizeof *expected);
        memset(apps[i].x, 0, sizeof *expected);
        p2p_node_destroy(&apps[i].node);
        apps[i].config.checkpoint = folder;
        apps[i].config.resume = P2P_RESUME;
        apps[i].event = (p2p_event){ .size = sizeof(p2p_event) };
    }
    open_all(open_own);
    run_until(UINT32_MAX);
    for (size_t i = 0; i < NODES; i++)
        ck_assert_msg(memcmp(expected[i], apps[i].x, sizeof *expected) == 0, "%s: node %zu differs", method, i);
}

/* check_app_loop.c tests which methods may reject an application-driven loop. */
START_TEST(every_method_resumes_exactly_or_refuses_to_save)
{
    const char *method = p2p_family_entry(P2P_FAMILY_METHOD, (size_t)_i)->name;

    DESCRIBE("method", method, "topology", "complete", "rounds", "9", "search", "no");
    if (open_own(apps) != P2P_OK)
        return;
    p2p_node_destroy(&apps->node);
    open_all(open_own);
    if (run_and_save() >= NODES)
        check_resumption(method);
}
END_TEST

/* Saving is refused in round 0, and must succeed once per node in SAVED_ROUND. */
START_TEST(methods_for_training_can_be_saved)
{
    const char *const methods[] = { "sgd", "choco", "cold", "nesterov", "acold:gossip=0.2,dual=0.02" };

    DESCRIBE("method", methods[_i], "compressor", "sign", "topology", "complete", "rounds", "9", "search", "no");
    open_all(open_own);
    ck_assert_int_eq(p2p_node_checkpoint(apps->node, file_of(0, "")), P2P_ENOTSUP);
    ck_assert_uint_eq(run_and_save(), NODES);
    check_resumption(methods[_i]);
}
END_TEST

/* The method rescales its error feedback before it asks for the gradient, and a resumed round would do so again. */
START_TEST(a_rescaled_error_is_not_saved)
{
    DESCRIBE("method", "sgd:ef-rescale=yes,schedule=inv,slope=0.1", "compressor", "sign", "rounds", "9", "search",
             "no");
    open_all(open_own);
    ck_assert_uint_eq(run_and_save(), 0);
}
END_TEST

/* A method that sends before the round's first gradient must refuse to save if sending has changed its state. */
static const struct {
    const char *method, *compressor, *topology;
    size_t saved;
} early[] = {
    { "sgd:delay=1", "sign", "complete", 0 },
    { "sgd:delay=1", "ef14(sign)", "complete", 0 },
    { "sgd:delay=1", "qinf:bits=4", "complete", NODES },
    { "choco:delay=1,gossip=0.1", "powersgd:rank=1,memory=none", "ring", 0 },
    { "choco:delay=1", "sign", "ring", NODES },
    { "streaming-diloco:tau=1,fragments=1", "sign", "complete", NODES },
    { "sgd:delay=1", "topk:k=50%", "complete", 0 },
    { "powersgd", "auto", "complete", NODES },
};

START_TEST(a_state_that_sending_has_changed_is_not_saved)
{
    size_t saved;

    DESCRIBE("method", early[_i].method, "compressor", early[_i].compressor, "topology", early[_i].topology, "rounds",
             "9", "search", "no");
    open_all(open_own);
    if ((saved = run_and_save()) > 0)
        check_resumption(early[_i].method);
    ck_assert_uint_eq(saved, early[_i].saved);
}
END_TEST

START_TEST(the_last_app_loop_continues_alone)
{
    DESCRIBE("method", "sgd", "topology", "complete", "rounds", "9", "search", "no");
    open_all(open_own);
    run_until(3);
    for (application *p = apps + 1; p < apps + NODES; p++) {
        ck_assert_int_eq(p2p_node_disconnect(p->node, -1), P2P_EINVAL);
        ck_ok(p2p_node_disconnect(p->node, 60));
        ck_ok(p2p_node_checkpoint(p->node, file_of(p->config.rank, "")));
    }
    run_until(UINT32_MAX);
    ck_assert_int_eq(apps[0].event.end, P2P_END_ROUNDS);
    ck_assert_int_eq(apps[1].event.end, P2P_END_LEFT);
}
END_TEST

Suite *
saving_suite(void)
{
    Suite *suite = suite_create("saving");
    TCase *all = tcase_create("every method"), *tc = tcase_create("saving");
    int methods = 0;

    while (p2p_family_entry(P2P_FAMILY_METHOD, (size_t)methods) != NULL)
        methods++;
    tcase_set_tags(all, "once");
    tcase_add_checked_fixture(all, make_folder, remove_folder);
    tcase_add_loop_test(all, every_method_resumes_exactly_or_refuses_to_save, 0, methods);
    suite_add_tcase(suite, all);
    tcase_add_checked_fixture(tc, make_folder, remove_folder);
    tcase_add_loop_test(tc, methods_for_training_can_be_saved, 0, 5);
    tcase_add_test(tc, a_rescaled_error_is_not_saved);
    tcase_add_loop_test(tc, a_state_that_sending_has_changed_is_not_saved, 0, sizeof early / sizeof *early);
    tcase_add_test(tc, the_last_app_loop_continues_alone);
    suite_add_tcase(suite, tc);
    return suite;
}
