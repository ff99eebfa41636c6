/* The swarm configuration: in memory, as a file, and the errors that a file can contain. */
#include "runner.h"

#include "core/swarm/configuration.h"

#include <p2popt/internal/listing.h>
#include <p2popt/internal/swarm_details.h>
#include <p2popt/swarm.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static char path[64]; /* a temporary configuration file, new for each test */

static void
setup(void)
{
    int fd;

    strcpy(path, "/tmp/p2popt-swarm-XXXXXX");
    fd = mkstemp(path);
    ck_assert(fd >= 0);
    close(fd);
}

static void
teardown(void)
{
    unlink(path);
}

static void
write_config(const char *text)
{
    FILE *f = fopen(path, "w");

    ck_assert(f != NULL);
    fputs(text, f);
    fclose(f);
}

/* Two valid public keys in Z85, with characters that YAML must quote. */
#define KEY_A "Yne@$w-vo<fVvi]a<NY6T1ed:M$fCG*[IaLV{hID"
#define KEY_B "rq:rM>}U?@Lns47E1%kR.o@n%FcmmsL/@{H8]yf7"

/* The sites in a file must outlast a long failure of their root or network, so the default is 14 days, in seconds. */
START_TEST(the_sites_of_a_file_wait_two_weeks_for_their_root)
{
    p2p_swarm *s;

    write_config("topology: star\n");
    ck_ok(p2p_swarm_read(&s, path));
    ck_assert_double_eq(atof(p2p_swarm_get(s, "connect-timeout")), 14 * 86400);
    p2p_swarm_destroy(&s);
}
END_TEST

static const struct {
    const char *file, *setting, *value;
} meanings[] = {
    { "format: 2\n", "method", "gossip-lbfgs" },
    { "format: 1\n", "method", "acold" },
    { "name: a\n", "method", "acold" },
    { "name: a\n", "topology", "ring" },
    { "compressor: topk\n", "compressor", "topk" },
    { "rounds: never\n", "rounds", "unlimited" },
    { "rows: 10,20\n", "site-rows", "10,20" },
    { "own-entries: allow\n", "allow-unprotected-variables", "1" },
    { "patience: never\n", "straggler-timeout", "none" },
    { "layer: W1=qinf;b*=topk:k=3;topk=sign\n", "layer-compressors", "W1=qinf:bits=2;b*=topk:k=3;topk=sign" },
    { "compressor: topk:index=gaps+qinf\nseats: 0\n", "compressor", "topk:k=1%,index=gaps+qinf:bits=2" },
    { "part: 0\ncompressor: scaled(randk)\n", "compressor", "scaled(randk:k=1%)" },
    { "part: 0\nmethod: gmc:up=randk:shared=1\n", "method", "gmc:up=(randk:k=1%,shared=1)" },
    { "part: 0\nmethod: sgd:schedule=cosine\n", "method", "sgd:schedule=cosine,total=1000" },
    { "part: 0\nrounds: 5\n", "tolerance", "0" },
    { "part: 0\nrounds: 5\ndata: sample:heart\n", "tolerance", "auto" },
};

/* A file that is written again has only today's names, and must still mean the same. */
START_TEST(a_file_means_what_it_meant_to_its_release)
{
    p2p_swarm *s;

    write_config(meanings[_i].file);
    for (int pass = 0; pass < 2; pass++) {
        ck_ok(p2p_swarm_read(&s, path));
        ck_assert_str_eq(p2p_swarm_get(s, meanings[_i].setting), meanings[_i].value);
        ck_ok(p2p_swarm_write(s, path));
        p2p_swarm_destroy(&s);
    }
}
END_TEST

START_TEST(later_formats_and_misplaced_early_names_are_refused)
{
    p2p_swarm *s;

    write_config("format: 3\n");
    ck_fails(p2p_swarm_read(&s, path), P2P_EPARSE, ":1: format \"3\": expected 1 to 2");
    write_config("format: 2\nseats: 4\n");
    ck_fails(p2p_swarm_read(&s, path), P2P_EPARSE, ":2: setting \"seats\": unknown");
    write_config("seats: 4\nformat: 2\n");
    ck_fails(p2p_swarm_read(&s, path), P2P_EPARSE, ":2: expected \"format\" only once");
    ck_ok(p2p_swarm_new(&s));
    ck_fails(p2p_swarm_set(s, "seats", "4"), P2P_EPARSE, "unknown");
    p2p_swarm_destroy(&s);
}
END_TEST

/* The default is 10 without a round limit, and otherwise 1 % of it but at least 1. An explicit value stays. */
START_TEST(reports_suit_the_rounds_unless_they_are_given)
{
    p2p_swarm *s;

    ck_ok(p2p_swarm_new(&s));
    ck_assert_str_eq(p2p_swarm_get(s, "report-every"), "10");
    ck_ok(p2p_swarm_set(s, "rounds", "5000"));
    ck_assert_str_eq(p2p_swarm_get(s, "report-every"), "50");
    ck_ok(p2p_swarm_set(s, "rounds", "7"));
    ck_assert_str_eq(p2p_swarm_get(s, "report-every"), "1");
    ck_ok(p2p_swarm_set(s, "report-every", "0"));
    ck_ok(p2p_swarm_set(s, "rounds", "4000000"));
    ck_assert_str_eq(p2p_swarm_get(s, "report-every"), "0");
    p2p_swarm_destroy(&s);
}
END_TEST

/* The default follows the method and its option `up`. An explicit compressor stays until it is reset to auto. */
START_TEST(the_compressor_suits_the_method_unless_it_is_given)
{
    static const char *const usual[][2] = { { "nids", "identity" },
                                            { "ef21", "topk:k=1%" },
                                            { "sgd", "identity" },
                                            { "fedcom", "qinf:bits=4" },
                                            { "fedcom:up=topk:k=3", "topk:k=3" },
                                            { "gmc:up=(randk:k=3,shared=1)", "randk:k=3,shared=1" },
                                            { "dgc", "auto" } };
    p2p_swarm *s;

    ck_ok(p2p_swarm_new(&s));
    for (size_t i = 0; i < sizeof usual / sizeof *usual; i++) {
        ck_ok(p2p_swarm_set(s, "method", usual[i][0]));
        ck_assert_str_eq(p2p_swarm_get(s, "compressor"), usual[i][1]);
    }
    ck_ok(p2p_swarm_set(s, "compressor", "identity"));
    ck_ok(p2p_swarm_set(s, "method", "fedcom"));
    ck_assert_str_eq(p2p_swarm_get(s, "compressor"), "identity");
    ck_ok(p2p_swarm_set(s, "compressor", "auto"));
    ck_assert_str_eq(p2p_swarm_get(s, "compressor"), "qinf:bits=4");
    p2p_swarm_destroy(&s);
}
END_TEST

/*
 * The default tolerance is auto, except with minibatches. An unknown setting has no value, and destroying twice is
 * safe.
 */
START_TEST(defaults_and_values)
{
    p2p_swarm *s;

    ck_ok(p2p_swarm_new(&s));
    ck_assert_str_eq(p2p_swarm_get(s, "method"), "gossip-lbfgs");
    ck_assert_str_eq(p2p_swarm_get(s, "dtype"), "f64");
    ck_assert_str_eq(p2p_swarm_get(s, "tolerance"), "auto");
    ck_ok(p2p_swarm_set(s, "rounds", "5"));
    ck_assert_str_eq(p2p_swarm_get(s, "tolerance"), "auto");
    ck_ok(p2p_swarm_set(s, "batch", "4")); /* the rounds are now a budget */
    ck_assert_str_eq(p2p_swarm_get(s, "tolerance"), "0");
    ck_ok(p2p_swarm_set(s, "batch", "0"));
    ck_assert_str_eq(p2p_swarm_get(s, "tolerance"), "auto");
    ck_assert_ptr_null(p2p_swarm_get(s, "methd"));
    ck_ok(p2p_swarm_set(s, "tolerance", "1e-10"));
    ck_ok(p2p_swarm_set(s, "rounds", "77"));
    ck_assert_str_eq(p2p_swarm_get(s, "tolerance"), "1e-10");
    ck_assert_str_eq(p2p_swarm_get(s, "rounds"), "77");
    p2p_swarm_destroy(&s);
    ck_assert_ptr_null(s);
    p2p_swarm_destroy(&s);
}
END_TEST

/* Each setting has a help text, and accepts the text that it reports as its default. */
START_TEST(every_default_is_a_value)
{
    const p2p_option *o = p2p_swarm_options();
    p2p_swarm *s;

    ck_ok(p2p_swarm_new(&s));
    for (; o->key != NULL; o++) {
        ck_assert_ptr_nonnull(o->help);
        ck_ok(p2p_swarm_set(s, o->key, p2p_swarm_get(s, o->key)));
    }
    p2p_swarm_destroy(&s);
}
END_TEST

/* Each row sets one invalid name or value, and gives a part of the expected message. */
START_TEST(errors_name_the_allowed_values)
{
    static const struct {
        const char *key, *value, *message;
        p2p_status status;
    } bad[] = {
        { "methd", "cold", "setting \"methd\": unknown; did you mean method?", P2P_EPARSE },
        { "rounds", "0", "rounds=0: expected an integer from 1 to 4000000000", P2P_EINVAL },
        { "rounds", "many", "rounds=many: expected an integer", P2P_EINVAL },
        { "tolerance", "-1", "tolerance=-1: expected a number of at least 0", P2P_EINVAL },
        { "tolerance", "nan", "tolerance=nan: expected a number", P2P_EINVAL },
        { "dtype", "f16", "dtype=f16: expected one of f32|f64", P2P_EINVAL },
        { "security", "off", "security=off: expected one of curve|none|insecure", P2P_EINVAL },
        { "seed", "-1", "seed=-1: expected an integer", P2P_EINVAL },
        { "name", "a\nb", "expected printable characters", P2P_EINVAL },
        { "aggregator", "meen", "aggregator \"meen\": unknown; did you mean mean?", P2P_EPARSE },
        { "problem", "logistik", "problem \"logistik\": unknown; did you mean logistic?", P2P_EPARSE },
        { "granularity", "layers", "granularity=layers: expected model, layer, or bucket:SIZE", P2P_EINVAL },
        { "granularity", "bucket:25Mb", "granularity=bucket:25Mb: expected", P2P_EINVAL },
        { "granularity", "bucket:1B", "SIZE from 8B to 10GB", P2P_EINVAL },
    };
    p2p_swarm *s;

    ck_ok(p2p_swarm_new(&s));
    ck_fails(p2p_swarm_set(s, bad[_i].key, bad[_i].value), bad[_i].status, bad[_i].message);
    p2p_swarm_destroy(&s);
}
END_TEST

/* Endpoints and keys are validated as they are added, but duplicates are found only when the graph is built. */
START_TEST(nodes_are_checked)
{
    const p2p_topology *t;
    p2p_swarm *s;

    ck_ok(p2p_swarm_new(&s));
    ck_fails(p2p_swarm_add(s, "udp://1.2.3.4:5", NULL), P2P_EINVAL, "expected tcp://HOST:PORT or ipc://PATH");
    ck_fails(p2p_swarm_add(s, "tcp://host", NULL), P2P_EINVAL, "node 0: endpoint \"tcp://host\"");
    ck_fails(p2p_swarm_add(s, "tcp://host:65536", NULL), P2P_EINVAL, "node 0: endpoint \"tcp://host:65536\"");
    ck_fails(p2p_swarm_add(s, "tcp://host:0", NULL), P2P_EINVAL, "node 0: endpoint \"tcp://host:0\"");
    ck_fails(p2p_swarm_add(s, "tcp://host:-5", NULL), P2P_EINVAL, "node 0: endpoint \"tcp://host:-5\"");
    ck_fails(p2p_swarm_add(s, "tcp://a:1", "short"), P2P_EINVAL, "expected a public key, 40 characters of Z85");
    ck_ok(p2p_swarm_add(s, "tcp://a:1", KEY_A));
    ck_ok(p2p_swarm_add(s, "ipc:///tmp/x", KEY_B));
    ck_assert_uint_eq(p2p_swarm_size(s), 2);
    ck_assert_str_eq(p2p_swarm_endpoint(s, 1), "ipc:///tmp/x");
    ck_assert_str_eq(p2p_swarm_public_key(s, 0), KEY_A);
    ck_assert_ptr_null(p2p_swarm_endpoint(s, 2));
    ck_assert_ptr_null(p2p_swarm_public_key(s, 2));
    ck_fails(p2p_swarm_set_signing_key(s, 2, KEY_A), P2P_EINVAL, "node 2: the swarm has only 2 nodes");
    ck_fails(p2p_swarm_set_signing_key(s, 1, "short"), P2P_EINVAL, "node 1: signing-key \"short\": expected 40");
    ck_ok(p2p_swarm_add(s, "tcp://a:1", NULL));
    ck_fails(p2p_swarm_topology(s, &t), P2P_EINVAL, "node 2: endpoint \"tcp://a:1\" already belongs to node 0");
    p2p_swarm_destroy(&s);
}
END_TEST

/* The configuration gets the signing key of a node whose secret key it never sees. */
START_TEST(a_peer_record_carries_the_public_keys)
{
    p2p_identity remote;
    p2p_peer peer, other;
    char signing_key[41];
    p2p_swarm *s;

    ck_ok(p2p_identity_new(&remote));
    ck_ok(p2p_identity_signing_key(&remote, signing_key));
    ck_ok(p2p_identity_peer(&remote, "bonn", "tcp://a:1", &peer));
    ck_assert_str_eq(peer.public_key, remote.public_key);
    p2p_identity_clear(&remote);
    ck_ok(p2p_swarm_new(&s));
    ck_ok(p2p_swarm_add_peer(s, &peer));
    ck_assert_str_eq(p2p_swarm_signing_key(s, 0), signing_key);
    ck_assert_str_eq(p2p_swarm_public_key(s, 0), peer.public_key);
    ck_assert_str_eq(p2p_swarm_endpoint(s, 0), "tcp://a:1");
    ck_assert_str_eq(p2p_swarm_node_name(s, 0), "bonn");
    ck_fails(p2p_swarm_add_peer(s, &peer), P2P_EINVAL, "name \"bonn\" already belongs to node 0");
    other = (p2p_peer){ .public_key = KEY_A, .signing_key = "short" };
    ck_fails(p2p_swarm_add_peer(s, &other), P2P_EINVAL, "node 1: signing-key \"short\"");
    memset(other.signing_key, 'a', sizeof other.signing_key);
    ck_fails(p2p_swarm_add_peer(s, &other), P2P_EINVAL, "no terminating NUL");
    ck_assert_uint_eq(p2p_swarm_size(s), 1);
    strcpy(other.signing_key, KEY_B);
    ck_ok(p2p_swarm_add_peer(s, &other));
    ck_assert(p2p_swarm_endpoint(s, 1) == NULL && p2p_swarm_node_name(s, 1) == NULL);
    p2p_swarm_destroy(&s);
}
END_TEST

/* Building the graph freezes the configuration. It also cannot be written, because a file needs endpoints. */
START_TEST(a_description_in_use_is_fixed)
{
    const p2p_topology *t, *again;
    p2p_swarm *s;

    ck_ok(p2p_swarm_new(&s));
    for (int i = 0; i < 5; i++)
        ck_ok(p2p_swarm_add(s, NULL, NULL));
    ck_ok(p2p_swarm_topology(s, &t));
    ck_ok(p2p_swarm_topology(s, &again));
    ck_assert_ptr_eq(t, again);
    ck_assert_uint_eq(p2p_topology_size(t), 5);
    ck_fails(p2p_swarm_set(s, "seed", "2"), P2P_EINVAL, "in use");
    ck_fails(p2p_swarm_add(s, NULL, NULL), P2P_EINVAL, "in use");
    ck_fails(p2p_swarm_write(s, path), P2P_EINVAL, "node 0 has no endpoint");
    p2p_swarm_destroy(&s);
}
END_TEST

/* No nodes are added, so the 3 x 4 torus determines their number. */
START_TEST(the_spec_may_count_the_nodes)
{
    const p2p_topology *t;
    p2p_swarm *s;

    ck_ok(p2p_swarm_new(&s));
    ck_ok(p2p_swarm_set(s, "topology", "torus:rows=3,cols=4"));
    ck_ok(p2p_swarm_topology(s, &t));
    ck_assert_uint_eq(p2p_swarm_size(s), 12);
    p2p_swarm_destroy(&s);
}
END_TEST

/* The name, the keys and the IPv6 address all contain characters that are special in YAML. */
START_TEST(what_is_written_reads_back)
{
    const p2p_option *o = p2p_swarm_options();
    p2p_swarm *s, *read;

    ck_ok(p2p_swarm_new(&s));
    ck_ok(p2p_swarm_set(s, "name", "a \"quoted\" \\ name: # 1"));
    ck_ok(p2p_swarm_set(s, "tolerance", "1e-10"));
    ck_ok(p2p_swarm_set(s, "security", "none"));
    ck_ok(p2p_swarm_add(s, "tcp://127.0.0.1:7000", KEY_A));
    ck_ok(p2p_swarm_add(s, "tcp://[::1]:7001", KEY_B));
    ck_ok(p2p_swarm_set_signing_key(s, 1, KEY_A));
    ck_ok(p2p_swarm_write(s, path));
    ck_ok(p2p_swarm_read(&read, path));
    for (; o->key != NULL; o++)
        ck_assert_str_eq(p2p_swarm_get(read, o->key), p2p_swarm_get(s, o->key));
    ck_assert_uint_eq(p2p_swarm_size(read), 2);
    for (size_t i = 0; i < 2; i++) {
        ck_assert_str_eq(p2p_swarm_endpoint(read, i), p2p_swarm_endpoint(s, i));
        ck_assert_str_eq(p2p_swarm_public_key(read, i), p2p_swarm_public_key(s, i));
    }
    ck_assert_ptr_null(p2p_swarm_signing_key(read, 0));
    ck_assert_str_eq(p2p_swarm_signing_key(read, 1), KEY_A);
    p2p_swarm_destroy(&read);
    p2p_swarm_destroy(&s);
}
END_TEST

/*
 * A name must be unique and printable UTF-8, and must not look like a rank or a list. The last four invalid ones are
 * an illegal byte, a truncated sequence, an overlong encoding and a C1 control character.
 */
START_TEST(nodes_have_names)
{
    static const char *const invalid[] = { "", "12", "a,b", "a\nb", "\xff", "\xc3", "\xc0\xaf", "\xc2\x9b" };
    p2p_swarm *s, *read;
    char *text;
    size_t rank;

    ck_ok(p2p_swarm_new(&s));
    ck_ok(p2p_swarm_add(s, "tcp://a:1", KEY_A));
    ck_ok(p2p_swarm_add(s, "tcp://b:1", KEY_B));
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++)
        ck_fails(p2p_swarm_set_node_name(s, 0, invalid[i]), P2P_EINVAL, "expected up to 63 bytes");
    ck_ok(p2p_swarm_set_node_name(s, 1, "K\xc3\xb6ln \"2\""));
    ck_fails(p2p_swarm_set_node_name(s, 0, "K\xc3\xb6ln \"2\""), P2P_EINVAL, "already belongs to node 1");
    ck_ok(p2p_swarm_to_text(s, &text));
    ck_ok(p2p_swarm_from_text(&read, "text", text));
    ck_text_eq(p2p_swarm_label(read, 0).s, "node 0");
    ck_text_eq(p2p_swarm_label(read, 1).s, "node 1 (K\xc3\xb6ln \"2\")");
    ck_ok(p2p_swarm_rank_of(read, KEY_B, &rank));
    ck_assert_uint_eq(rank, 1);
    ck_assert_uint_eq(p2p_swarm_find_name(read, "KO\u0308LN\u00a0\"2\""), 1);
    ck_assert_uint_eq(p2p_swarm_find_name(read, "Koln \"2\""), SIZE_MAX);
    ck_ok(p2p_swarm_set_node_name(s, 0, "k\u00f6ln \"2\""));
    ck_assert_uint_eq(p2p_swarm_find_name(s, "k\u00f6ln \"2\""), 0);
    ck_assert_uint_eq(p2p_swarm_find_name(s, "K\u00d6LN \"2\""), SIZE_MAX);
    free(text);
    p2p_swarm_destroy(&read);
    p2p_swarm_destroy(&s);
}
END_TEST

/* The copy of a frozen configuration outlives it, has no nodes, and is not frozen. */
START_TEST(a_copy_of_the_settings_takes_other_nodes)
{
    const p2p_topology *t;
    p2p_swarm *s, *copy;

    ck_ok(p2p_swarm_from_text(&s, "text", "rounds: 7\nnodes:\n  - endpoint: tcp://a:1\n"));
    ck_ok(p2p_swarm_topology(s, &t));
    ck_ok(p2p_swarm_copy_settings(&copy, s));
    p2p_swarm_destroy(&s);
    ck_assert_str_eq(p2p_swarm_get(copy, "rounds"), "7");
    ck_assert_uint_eq(p2p_swarm_size(copy), 0);
    ck_ok(p2p_swarm_add(copy, "tcp://b:1", KEY_B));
    p2p_swarm_destroy(&copy);
}
END_TEST

/* Each message begins with FILE:LINE. The last three come from libyaml, so their wording is not compared. */
START_TEST(bad_files_name_the_line)
{
    static const struct {
        const char *text, *message;
        p2p_status status;
    } bad[] = {
        { "", ":1: expected settings", P2P_EPARSE },
        { "- a\n- b\n", ":1: expected settings", P2P_EPARSE },
        { "method: cold\nmethd: cold\n", ":2: setting \"methd\": unknown; did you mean method?", P2P_EPARSE },
        { "node: cold\n", "did you mean nodes?", P2P_EPARSE },
        { "rounds: 10\n\nrounds: 11\n", ":3: setting \"rounds\" is given twice, first in line 1", P2P_EPARSE },
        { "name: x\nrounds: -3\n", ":2: setting rounds=-3: expected an integer", P2P_EINVAL },
        { "name: x\ndata: [a, b]\n", ":2: expected one value", P2P_EPARSE },
        { "name: *x\n", ":1: expected one value", P2P_EPARSE },
        { "[a]: b\n", ":1: expected a setting", P2P_EPARSE },
        { "nodes: 3\n", ":1: expected a list of nodes", P2P_EPARSE },
        { "nodes:\n  - tcp://a:1\n", ":2: expected a node", P2P_EPARSE },
        { "nodes:\n  - endpoint: tcp://a:1\n    port: 5\n",
          ":3: node 0: field \"port\": unknown; allowed: name, endpoint, key", P2P_EPARSE },
        { "nodes:\n  - endpoint: x\n", ":2: node 0: endpoint \"x\": expected tcp://", P2P_EINVAL },
        { "nodes:\n  - key: \"" KEY_A "\"\n", ":2: node 0 has no endpoint", P2P_EPARSE },
        { "nodes:\n  - endpoint: tcp://a:1\n    endpoint: tcp://a:2\n", ":3: node 0: \"endpoint\" is given twice",
          P2P_EPARSE },
        { "nodes:\n  - endpoint: tcp://a:1\n    key: abc\n", ":2: node 0: key \"abc\": expected a public key",
          P2P_EINVAL },
        { "nodes:\n  - endpoint: tcp://a:1\nnodes:\n  - endpoint: tcp://a:2\n",
          ":3: setting \"nodes\" is given twice", P2P_EPARSE },
        { "name: x\n---\nname: y\n", ":2: expected one document", P2P_EPARSE },
        { "name: x\n  y: z\n", ":2: ", P2P_EPARSE },
        { "name: \"unfinished\n", ": ", P2P_EPARSE },
        { "name: \xff\xfe\n", ": ", P2P_EPARSE },
    };
    p2p_swarm *s;

    write_config(bad[_i].text);
    ck_fails(p2p_swarm_read(&s, path), bad[_i].status, bad[_i].message);
    ck_assert_ptr_null(s);
    ck_assert_msg(strncmp(p2p_last_error(), path, strlen(path)) == 0, "\"%s\" does not begin with the file",
                  p2p_last_error());
}
END_TEST

/* An unknown graph is found while reading, but a wrong size or a duplicate endpoint only when the graph is built. */
START_TEST(later_faults_name_the_line_too)
{
    const p2p_topology *t;
    p2p_swarm *s;

    write_config("name: x\ntopology: rink\nnodes:\n  - endpoint: tcp://a:1\n");
    ck_fails(p2p_swarm_read(&s, path), P2P_EPARSE, ":2: topology \"rink\"");
    write_config("name: x\ntopology: torus:rows=3,cols=4\nnodes:\n  - endpoint: tcp://a:1\n");
    ck_ok(p2p_swarm_read(&s, path));
    ck_fails(p2p_swarm_topology(s, &t), P2P_EINVAL, ":2: topology \"torus");
    p2p_swarm_destroy(&s);
    write_config("nodes:\n  - endpoint: tcp://a:1\n  - endpoint: tcp://a:1\n");
    ck_ok(p2p_swarm_read(&s, path));
    ck_fails(p2p_swarm_topology(s, &t), P2P_EINVAL, ":3: node 1: endpoint \"tcp://a:1\" already belongs to node 0");
    p2p_swarm_destroy(&s);
}
END_TEST

/* The folder does not exist, so both reading and writing fail. */
START_TEST(missing_files_are_reported)
{
    p2p_swarm *s;

    ck_fails(p2p_swarm_read(&s, "/nonexistent/swarm.yaml"), P2P_EIO, "/nonexistent/swarm.yaml: cannot be read");
    ck_assert_ptr_null(s);
    ck_ok(p2p_swarm_new(&s));
    ck_fails(p2p_swarm_write(s, "/nonexistent/swarm.yaml"), P2P_EIO, "cannot be written");
    p2p_swarm_destroy(&s);
}
END_TEST

/* Returns 1 if an earlier option has the same name. A key may continue with aliases after a '|'. */
static int
is_duplicate(const p2p_option *options, const p2p_option *option)
{
    const size_t len = strcspn(option->key, "|");

    for (; options != option; options++)
        if (strcspn(options->key, "|") == len && strncmp(options->key, option->key, len) == 0)
            return 1;
    return 0;
}

/* _i selects a family, such as the methods or the compressors. A duplicate option could never be set. */
START_TEST(no_member_has_an_option_twice)
{
    const p2p_component_info *entry;

    for (size_t i = 0; (entry = p2p_family_entry((p2p_family)_i, i)) != NULL; i++)
        for (const p2p_option *o = entry->options; o != NULL && o->key != NULL; o++)
            ck_assert_msg(!is_duplicate(entry->options, o), "%s: %s", entry->name, o->key);
}
END_TEST

Suite *
swarm_suite(void)
{
    Suite *suite = suite_create("swarm");
    TCase *tc = tcase_create("description");

    tcase_add_checked_fixture(tc, setup, teardown);
    tcase_add_test(tc, the_sites_of_a_file_wait_two_weeks_for_their_root);
    tcase_add_loop_test(tc, a_file_means_what_it_meant_to_its_release, 0, sizeof meanings / sizeof *meanings);
    tcase_add_test(tc, later_formats_and_misplaced_early_names_are_refused);
    tcase_add_test(tc, reports_suit_the_rounds_unless_they_are_given);
    tcase_add_test(tc, the_compressor_suits_the_method_unless_it_is_given);
    tcase_add_test(tc, defaults_and_values);
    tcase_add_test(tc, every_default_is_a_value);
    tcase_add_loop_test(tc, errors_name_the_allowed_values, 0, 14);
    tcase_add_test(tc, nodes_are_checked);
    tcase_add_test(tc, a_peer_record_carries_the_public_keys);
    tcase_add_test(tc, a_description_in_use_is_fixed);
    tcase_add_test(tc, the_spec_may_count_the_nodes);
    tcase_add_test(tc, what_is_written_reads_back);
    tcase_add_test(tc, nodes_have_names);
    tcase_add_test(tc, a_copy_of_the_settings_takes_other_nodes);
    tcase_add_loop_test(tc, bad_files_name_the_line, 0, 21);
    tcase_add_test(tc, later_faults_name_the_line_too);
    tcase_add_test(tc, missing_files_are_reported);
    tcase_add_loop_test(tc, no_member_has_an_option_twice, 0, P2P_FAMILY_COUNT);
    suite_add_tcase(suite, tc);
    return suite;
}
