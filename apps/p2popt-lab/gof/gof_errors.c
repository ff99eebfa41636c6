/* Estimates the error rates of the goodness-of-fit test by running it many times on randomly generated users. */
#include "gof/gof_errors.h"

#include <stdlib.h>

typedef struct {
    const gof_experiment *experiment;
    const gof_test *settings;
    gof_users users; /* the reference, and the users of one test, all at one node */
    uint32_t *answers;
} error_study;

static p2p_status
make_users(error_study *s)
{
    gof_users *u = &s->users;

    u->nodes = 1;
    u->count = s->experiment->users;
    u->symbol = calloc(u->count, sizeof *u->symbol);
    u->first = calloc(2, sizeof *u->first);
    s->answers = calloc(u->count, sizeof *s->answers);
    if (u->symbol == NULL || u->first == NULL || s->answers == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for %zu users", u->count);
    u->first[1] = u->count;
    return P2P_OK;
}

static p2p_status
run_test(error_study *s, const gof_statistic *source, p2p_random *random, gof_verdict *verdict)
{
    gof_users *u = &s->users;
    gof_test test = *s->settings;
    uint32_t seed[2];
    p2p_status st;

    p2p_random_words(random, 2, seed);
    p2p_random_uniform(random, u->count, u->symbol);
    for (size_t i = 0; i < u->count; i++)
        u->symbol[i] = (double)gof_symbol_at(source, u->symbol[i]);
    test.users = u;
    test.seed = (uint64_t)seed[0] << 32 | seed[1];
    st = gof_test_open(&test);
    if (st == P2P_OK) {
        gof_test_ask(&test, 0, s->answers);
        st = gof_test_decide(&test, s->answers, verdict);
    }
    gof_test_clear(&test);
    return st;
}

/* Count the tests that reject users from the distribution p. Each series has its own random numbers. */
static p2p_status
count_rejections(error_study *s, const double *p, uint32_t series, size_t *rejections)
{
    gof_statistic source;
    p2p_status st = gof_statistic_open(&source, p, s->users.symbols, 1);

    *rejections = 0;
    for (uint32_t trial = 0; trial < s->experiment->trials && st == P2P_OK; trial++) {
        p2p_random random = p2p_random_open(s->settings->seed, series, trial, P2P_STREAM_DATA);
        gof_verdict verdict;

        st = run_test(s, &source, &random, &verdict);
        if (st == P2P_OK)
            *rejections += verdict.p_value <= s->experiment->level;
    }
    gof_statistic_clear(&source);
    return st;
}

static p2p_status
measure(gof_errors *out, error_study *s, const gof_users *alternative)
{
    const gof_experiment *e = s->experiment;
    size_t wrong, right;

    if (alternative->symbols != s->users.symbols)
        return p2p_fail(P2P_EINVAL, "%s: %zu symbols: expected %zu, as in %s", e->alternative, alternative->symbols,
                        s->users.symbols, e->reference);
    P2P_TRY(make_users(s));
    P2P_TRY(count_rejections(s, s->users.p, 0, &wrong));
    P2P_TRY(count_rejections(s, alternative->p, 1, &right));
    out->rejected = (double)wrong / (double)e->trials;
    out->missed = (double)(e->trials - right) / (double)e->trials;
    return P2P_OK;
}

p2p_status
gof_errors_measure(gof_errors *out, const gof_experiment *experiment, const gof_test *settings)
{
    error_study s = { .experiment = experiment, .settings = settings };
    gof_users alternative = { .p = NULL };
    p2p_status st = gof_users_read_distribution(&s.users, experiment->reference);

    if (st == P2P_OK)
        st = gof_users_read_distribution(&alternative, experiment->alternative);
    if (st == P2P_OK)
        st = measure(out, &s, &alternative);
    gof_users_clear(&alternative);
    gof_users_clear(&s.users);
    free(s.answers);
    return st;
}
