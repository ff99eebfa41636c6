/* All spellings of a spec give the same handshake and the same run. */
#include "swarms.h"

#include "core/node/membership/fingerprint.h"
#include "core/node/protocol/components.h"

#include <p2popt/internal/listing.h>
#include <p2popt/internal/swarm_details.h>
#include <p2popt/unstable/spec_traits.h>
#include <stdio.h>

#define KEYS(...) ((const char *const[]){ __VA_ARGS__, NULL })

static const p2p_sim_links ideal = { .size = sizeof ideal };

static const struct {
    const char *key, *plain, *other;
} spellings[] = {
    { "aggregator", "mean", "mean:" },
    { "aggregator", "mean", "average:" },
    { "aggregator", "trimmed-mean", "trimmed-mean:f= 1" },
    { "channel", "none", "none:" },
    { "compressor", "identity", "identity:" },
    { "compressor", "identity", "none:" },
    { "compressor", "topk:k=50%", "top-k:k=0.5" },
    { "method", "cold", "cold:lr=auto" },
    { "method", "gt", "diging:" },
    { "mixing", "auto", "auto:" },
    { "mixing", "lazy", "lazy:" },
    { "problem", "quadratic:dim=6", "quadratic:dim=6e0" },
    { "shard", "contiguous", "contiguous:seed=1" },
    { "topology", "complete", "full:" },
};

static uint64_t
handshake_of(p2p_swarm *swarm)
{
    static outcome unused;
    const p2p_node_config config = config_of(swarm, &unused);
    p2pi_settings settings;
    p2pi_sim_run *run;
    p2pi_machine *m;

    ck_ok(p2pi_sim_run_new(&run, &config, &ideal, NULL, NULL));
    m = p2pi_sim_run_machine(run, 0);
    ck_ok(p2pi_fingerprint_take(&settings, &m->node, m->provider->problem, &m->provider->marks, 1));
    p2pi_sim_run_destroy(&run);
    return settings.fingerprint;
}

START_TEST(another_spelling_gives_the_same_run)
{
    static outcome of[2];
    uint64_t handshake[2];

    for (size_t k = 0; k < 2; k++) {
        p2p_swarm *s = swarm_of(
            4, KEYS("topology=complete", "method=cold", "problem=quadratic:dim=6", "rounds=200", "tolerance=1e-9"));

        ck_ok(p2p_swarm_set(s, spellings[_i].key, k == 0 ? spellings[_i].plain : spellings[_i].other));
        handshake[k] = handshake_of(s);
        ck_ok(simulate(s, &ideal, &of[k]));
        p2p_swarm_destroy(&s);
    }
    ck_assert_uint_eq(handshake[0], handshake[1]);
    ck_assert_uint_eq(of[0].round[0], of[1].round[0]);
    ck_assert_uint_eq(of[0].bits[0], of[1].bits[0]);
    ck_assert_mem_eq(of[0].x, of[1].x, sizeof of[0].x);
}
END_TEST

/* The row in settings.def says whether all nodes must share a setting. Only then does it change the fingerprint. */
START_TEST(the_row_of_a_key_decides_whether_the_handshake_compares_it)
{
    static const struct {
        const char *key, *value;
        bool is_compared;
    } changes[] = { { "search", "yes", true },
                    { "chunk-size", "4MB", true },
                    { "min-nodes", "3", true },
                    { "round-timeout", "3s", false } };
    p2p_swarm *plain = swarm_of(4, KEYS("method=cold", "problem=quadratic:dim=6"));
    p2p_swarm *changed = swarm_of(4, KEYS("method=cold", "problem=quadratic:dim=6"));

    ck_ok(p2p_swarm_set(changed, changes[_i].key, changes[_i].value));
    ck_assert_int_eq(handshake_of(plain) != handshake_of(changed), changes[_i].is_compared);
    p2p_swarm_destroy(&plain);
    p2p_swarm_destroy(&changed);
}
END_TEST

/* The handshake compares the options of a method as text, so only the runs are equal. */
START_TEST(another_spelling_within_a_method_gives_the_same_run)
{
    static const char *const methods[][2] = {
        { "nesterov", "nesterov:up=identity:" },
        { "nesterov", "nesterov:up=(identity:vt=auto)" },
        { "compose:collective=majority,step=0.01", "compose:collective=majority,step=0.01,up=(identity:vt=auto)" },
        { "3lc:up=threelc", "3lc:up=(threelc:)" },
        { "nids:prox=none", "nids:prox=none:" },
    };
    static outcome of[2];

    for (size_t k = 0; k < 2; k++) {
        p2p_swarm *s = swarm_of(4, KEYS("topology=complete", "problem=quadratic:dim=6", "rounds=5"));

        ck_ok(p2p_swarm_set(s, "method", methods[_i][k]));
        ck_ok(simulate(s, &ideal, &of[k]));
        p2p_swarm_destroy(&s);
    }
    ck_assert_mem_eq(of[0].x, of[1].x, sizeof of[0].x);
}
END_TEST

/*
 * With max-byzantine, the default method is byz-ef21 on a complete graph and robust-choco on others, so "complete:"
 * must be recognised as "complete". p2p_swarm_get returns the text as given, and p2p_swarm_spec its parsed form, or
 * NULL for a setting that is not a spec, such as granularity.
 */
START_TEST(another_spelling_keeps_the_defaults_of_other_keys)
{
    p2p_swarm *s = swarm_of(4, KEYS("max-byzantine=1", "topology=complete:"));

    ck_assert_str_eq(p2p_swarm_get(s, "method"), "byz-ef21");
    ck_assert_str_eq(p2p_swarm_get(s, "topology"), "complete:");
    ck_assert_str_eq(p2p_swarm_spec(s, "topology")->s, "complete");
    ck_assert_ptr_null(p2p_swarm_spec(s, "granularity"));
    p2p_swarm_destroy(&s);
}
END_TEST

/* "medium" is no aggregator. Asking for its traits must not overwrite the message of an earlier error. */
START_TEST(a_wrong_spec_has_no_traits_and_keeps_the_last_error)
{
    p2p_fail(P2P_EIO, "earlier");
    ck_assert_uint_eq(p2p_spec_traits("aggregator", "medium"), 0);
    ck_assert_str_eq(p2p_last_error(), "earlier");
    ck_assert_uint_eq(p2p_spec_traits("aggregator", "nnm|mean"), P2P_SPEC_ROBUST);
}
END_TEST

static void
check_equal(const char *family, const char *text, const p2p_spec *plain)
{
    p2p_spec other;

    ck_ok(p2p_spec_parse(family, text, &other));
    ck_assert_str_eq(other.s, plain->s);
    ck_assert_ptr_eq(other.row, plain->row);
    ck_assert_uint_eq(other.traits, plain->traits);
}

/* Wrappers and pre-aggregators are no specs on their own. Attacks have no parsed form. */
START_TEST(no_row_depends_on_a_colon_or_on_a_written_default)
{
    const char *family = p2p_family_name((p2p_family)_i);
    const p2p_component_info *row;
    size_t checked = 0;

    for (size_t i = 0; (row = p2p_family_entry((p2p_family)_i, i)) != NULL; i++) {
        char text[2 * P2P_TEXT_MAX];
        p2p_spec plain;

        if (p2p_spec_parse(family, row->name, &plain) != P2P_OK)
            continue;
        checked++;
        snprintf(text, sizeof text, "%s:", row->name);
        check_equal(family, text, &plain);
        for (const p2p_option *o = row->options; o != NULL && o->key != NULL; o++) {
            if (strchr(o->value, ',') != NULL)
                continue;
            snprintf(text, sizeof text, "%s:%.*s=%s", row->name, (int)strcspn(o->key, "|"), o->key, o->value);
            check_equal(family, text, &plain);
        }
    }
    ck_assert(checked > 0 || _i == P2P_FAMILY_ATTACK);
}
END_TEST

Suite *
spellings_suite(void)
{
    Suite *suite = suite_create("spellings");
    TCase *tc = tcase_create("spellings");

    tcase_add_loop_test(tc, another_spelling_gives_the_same_run, 0, sizeof spellings / sizeof *spellings);
    tcase_add_loop_test(tc, another_spelling_within_a_method_gives_the_same_run, 0, 5);
    tcase_add_test(tc, another_spelling_keeps_the_defaults_of_other_keys);
    tcase_add_loop_test(tc, no_row_depends_on_a_colon_or_on_a_written_default, 0, P2P_FAMILY_COUNT);
    tcase_add_test(tc, a_wrong_spec_has_no_traits_and_keeps_the_last_error);
    tcase_add_loop_test(tc, the_row_of_a_key_decides_whether_the_handshake_compares_it, 0, 4);
    suite_add_tcase(suite, tc);
    return suite;
}
