/* Edge lists, GraphML and matrices: what is read, what is refused and how, and that what is written reads back. */
#include "topology_helper.h"

#include "core/base/file.h"
#include "core/topology/files/graph_files.h"

#include <p2popt/internal/array.h>
#include <p2popt/internal/topology_details.h>
#include <p2popt/unstable/spec_traits.h>
#include <stdlib.h>
#include <unistd.h>

static char folder[64];

static void
make_folder(void)
{
    strcpy(folder, "/tmp/p2popt-topology-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(folder));
}

static void
remove_folder(void)
{
    static const char *const names[] = { "a.edges", "b.edges",   "c.graphml", "w.npy", "x.dot",
                                         "g.txt",   "g.adjlist", "g.lgl",     "g.ncol" };
    char path[128];

    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        snprintf(path, sizeof path, "%s/%s", folder, names[i]);
        unlink(path);
    }
    ck_assert_int_eq(rmdir(folder), 0);
}

static const char *
path_of(const char *name)
{
    static char paths[4][128];
    static int next;
    char *path = paths[next++ % 4];

    snprintf(path, sizeof paths[0], "%s/%s", folder, name);
    return path;
}

static const char *
put(const char *name, const char *text)
{
    const char *path = path_of(name);
    FILE *f = fopen(path, "w");

    ck_assert_ptr_nonnull(f);
    fputs(text, f);
    ck_assert_int_eq(fclose(f), 0);
    return path;
}

static p2p_topology *
read_text(const char *name, const char *text)
{
    p2p_topology *t;

    ck_ok(p2p_topology_read(&t, put(name, text), NULL, 0));
    check_sound(t);
    return t;
}

START_TEST(edge_lists_are_read)
{
    p2p_topology *t = read_text("a.edges", "# a triangle\n\n 0\t1 # first\r\n1 2\n2 0");

    ck_assert_str_eq(edges_text(t), "0-1 0-2 1-2");
    ck_assert_ptr_null(p2p_topology_node_name(t, 0));
    ck_assert_str_eq(p2p_topology_notice(t), "");
    p2p_topology_destroy(&t);
    t = read_text("a.edges", "#node 2  Rio de Janeiro \r\n# node 0 Oslo\n# node x\n0 1\n1 2\n2 1\n0 1\n");
    ck_assert_str_eq(p2p_topology_node_name(t, 0), "Oslo");
    ck_assert_ptr_null(p2p_topology_node_name(t, 1));
    ck_assert_str_eq(p2p_topology_node_name(t, 2), "Rio de Janeiro");
    ck_assert_str_eq(p2p_topology_notice(t), "2 repeated edges merged");
    p2p_topology_destroy(&t);
    t = read_text("a.edges", "# node 0 alone\n");
    ck_assert_uint_eq(p2p_topology_size(t), 1);
    p2p_topology_destroy(&t);
}
END_TEST

/* This header line declares the third column to be mixing weights, which are otherwise used only on request. */
#define MIXING "# u v w_uv\n"

START_TEST(edge_lists_carry_weights)
{
    p2p_topology *t = read_text("a.edges", MIXING "0 1 0.25\n1 2 2.5e-1\n1 0 .25\n2 2 0.75\n");

    ck_assert(weight_of(t, 0, 1) == 0.25 && weight_of(t, 0, 0) == 0.75 && weight_of(t, 1, 1) == 0.5);
    ck_assert_str_eq(p2p_topology_mixing(t), "auto");
    p2p_topology_destroy(&t);
    /* A rule that is named replaces the weights. */
    ck_ok(p2p_topology_read(&t, path_of("a.edges"), "metropolis", 0));
    ck_assert(weight_of(t, 0, 1) == 1.0 / 3);
    p2p_topology_destroy(&t);
    /* A negative w_ii is fine as long as W does not amplify: here the eigenvalues are 1, 0.4 and -0.8. */
    t = read_text("a.edges", MIXING "0 1 0.6\n1 2 0.6\n");
    check_close(weight_of(t, 1, 1), -0.2, 1e-15);
    p2p_topology_destroy(&t);
}
END_TEST

static const struct {
    const char *text, *message, *mixing;
} bad_lists[] = {
    { "", "a.edges: no nodes", NULL },
    { "# nothing\n", "a.edges: no nodes", NULL },
    { "0 1\n2\n",
      "a.edges:2: \"2\" is not a pair of nodes; expected an edge list, an adjacency list or matrix, GraphML", NULL },
    { "0 1\n\n1 x\n", "a.edges:3: node \"x\": expected a number from 0", NULL },
    { "0 -1\n", "a.edges:1: node \"-1\": expected a number", NULL },
    { "0 99999999999999999999999999\n", "a.edges:1: node \"99999999999999999999999999\"", NULL },
    { "0 1.0\n", "a.edges:1: node \"1.0\"", NULL },
    { "0 1 0.5\n1 2\n", "a.edges:2: the edge has no weight", "file" },
    { "0 1\n1 2 0.5\n", "a.edges:1: the edge has no weight", "file" },
    { "0 1 nan\n", "a.edges:1: weight \"nan\": expected a number above 0", "file" },
    { "0 1 inf\n", "a.edges:1: weight \"inf\"", "file" },
    { "0 1 1e999\n", "a.edges:1: weight \"1e999\"", "file" },
    { "0 1 0x1p-2\n", "a.edges:1: weight \"0x1p-2\"", "file" },
    { "0 1 0\n", "a.edges:1: weight \"0\": expected a number above 0", "file" },
    { "0 1 -0.5\n", "a.edges:1: weight \"-0.5\": expected a number above 0", "file" },
    { "0 1 0.5x\n", "a.edges:1: weight \"0.5x\"", "file" },
    { "0 1 0.5\n1 2 0.25\n2 1 0.5\n",
      "a.edges:3: edge 2 1 has weight 0.5, but line 2 gives 0.25; W must be symmetric", "file" },
    { "0 1 0.5\n0 0 0.5\n1 1 0.6\n", "a.edges: row 1 sums to 1.1; expected 1 within 1e-12", "file" },
    { "0 1 0.9\n1 2 0.9\n", "a.edges: row 1: the weights of its edges sum to 1.8, which gives W the eigenvalue -1.7",
      "file" },
    { "0 1\n2 3\n1 0\n",
      "a.edges: not connected: node 2 cannot be reached from node 0; 2 components, the largest has 2 of 4 nodes",
      NULL },
    { "New York Boston {}\n", "a.edges:1: \"New York Boston\": expected two nodes", NULL },
    { "S1 S2\ns1 S3\n", "a.edges:2: \"s1\" differs only in letter case from \"S1\" in line 1", NULL },
    { "Ulm Hof\nK\366ln Ulm\n", "a.edges:2: the text is not UTF-8", NULL },
    { "{\"nodes\": []}", "a.edges: JSON; expected an edge list", NULL },
    { "graph {\na -- b", "a.edges:2: the file ends; expected a node or }", NULL },
    { "graph { a -- \"b }", "a.edges:1: \"\"b }\": expected a node", NULL },
    { "graph { a -- b }\ngraph { }", "a.edges:2: \"graph\": expected only one graph", NULL },
    { "graph { a -- b; c }", "a.edges: not connected", NULL },
    { "graph [ node [ id 0 ]\nedge [ source 0 target 1 ] ]", "a.edges:2: edge to node \"1\"", NULL },
    { "graph [ node [ id 0 ] edge [ source 0 ] ]", "a.edges:1: the edge has no target", NULL },
    { "graph [ node [ id 0 ", "a.edges:1: the file ends; expected a key or ]", NULL },
    { "%%MatrixMarket matrix coordinate pattern general\n2 3 1\n", "a.edges:2: 2 x 3 entries", NULL },
    { "%%MatrixMarket matrix coordinate pattern general\n2 2 2\n1 2\n", "a.edges:3: 1 entries; expected 2", NULL },
    { "*Vertices 2\n*Edges\n0 1\n", "a.edges:3: node \"0\": expected a number from 1 to 2", NULL },
};

START_TEST(bad_edge_lists_are_refused)
{
    p2p_topology *t = (p2p_topology *)1;
    const char *path = put("a.edges", bad_lists[_i].text);

    ck_assert_msg(p2p_topology_read(&t, path, bad_lists[_i].mixing, 0) != P2P_OK, "accepted: %s", bad_lists[_i].text);
    ck_assert_msg(
        strncmp(p2p_last_error(), folder, strlen(folder)) == 0 &&
            strncmp(p2p_last_error() + strlen(folder) + 1, bad_lists[_i].message, strlen(bad_lists[_i].message)) == 0,
        "message \"%s\", expected \"%s\"", p2p_last_error(), bad_lists[_i].message);
    ck_assert_ptr_null(t);
}
END_TEST

#define KITE "0-1 0-2 1-2 2-3"
#define RING "0-1 0-3 1-2 2-3"

static const struct {
    /* The file's name, the expected edges, the expected name of node 0, and the file's contents. */
    const char *file, *edges, *first_name, *text;
} of_tools[] = {
    { "g.txt", KITE, "1", "% sym\n1 2 1 99\n1 3 1 99\n2 3 1 99\n3 4 1 99\n4 4 1 99\n" },
    { "g.txt", KITE, "7", "99999999999\t30\r7\t20\r7\t30\r20\t030\r" },
    { "g.txt", KITE, "New York", "New York\tb\nNew York\tc\nb\tc\nc\td\n" },
    { "g.txt", KITE, NULL, "0 1 {'weight': 4, 'color': '#f00'}\n0 2 {}\n1 2 {}\n2 3 {}\n" },
    { "g.txt", KITE, "a, b", "\"\",\"from\",\"to\"\n1,\"a, b\",c\n2,\"a, b\",d\n3,c,d\n4,d,e\n" },
    { "g.txt", KITE, NULL, "node_1;node_2;km\n0;1;2,5\n0;2;3\n1;2;1\n2;3;7\n" },
    { "g.txt", KITE, "r#1", "r#1 r#2 # first\nr#1 C#\nr#2 C#\nC# r#4\n" },
    { "g.txt", KITE, NULL, "0 1#first\n0 2\n1 2\n2 3\n" },
    { "g.txt", KITE, "fe80::", "fe80:: b\nc fe80::\nb c\nc d\n" },
    { "g.txt", KITE, "a:", "a: b\nc a:\nb c\nc d\n" },
    { "g.adjlist", KITE, "fe80::", "fe80:: b c\nc b d\n" },
    { "g.txt", KITE, "p", "a,b,km\np,q,5\np,r,7\nq,r,2\nr,s,1\n" },
    { "g.txt", KITE, "p", "p,q,NA\np,r,7\nq,r,2\nr,s,1\n" },
    { "g.txt", KITE, "p", ",u,v\n0,p,q\n1,p,r\n2,q,r\n3,r,s\n" },
    { "g.txt", KITE, NULL, ",u,v,km\n0,0,1,5\n1,0,2,5\n2,1,2,5\n3,2,3,5\n" },
    { "g.txt", KITE, NULL, "0: 1, 2\n1: 0,2\n2: 3\n3:\n" },
    { "g.txt", KITE, "p", "u,v\np,q\np,r\nq,r\nr,s\n" },
    { "g.txt", KITE, NULL, ",0,1\n0,0,1\n1,0,2\n2,1,2\n3,2,3\n" },
    { "g.txt", KITE, "a", "a: b, c\nb: a, c\nc: d\nd:\n" },
    { "g.ncol", KITE, NULL, "0 1\n0 hub\n1 hub\nhub x\n" },
    { "g.txt", RING, NULL, "0 1 3\n1 2 1\n2 3 1\n3 0 2\n" },
    { "g.txt", RING, NULL, "0 1 3\n1 0 2\n2 1 3\n3 0 2\n" },
    { "g.adjlist", KITE, NULL, "0 1 2\n2 1 3\n" },
    { "g.txt", KITE, NULL, "#-c\n# GMT\n# \n0 1 2\n1 2\n2 3\n3\n" },
    { "g.txt", KITE, "a", "a;b;c\nb;c\nc;d\n" },
    { "g.adjlist", KITE, "a", "#-c\n# GMT Fri\n# \na\tb\tc\nb\tc\nc\tNew York\nNew York\n" },
    { "g.txt", KITE, NULL, "0: 1 2\n2: 1 3\n" },
    { "g.adjlist", KITE, "a", "a 2\nb {}\nc {'weight': 2}\nb 1\nc {}\nc 1\nd {}\nd 0\n" },
    { "g.txt", "0-1 1-2", "(0, 0)", "(0, 0) (1, 0) {}\n(1, 0) (1, 1) {}\n" },
    { "g.txt", "0-1 1-2", "a", "\ta\tb\tc\na\t0\t1\t0\nb\t1\t0\t1\nc\t0\t1\t0\n" },
    /* from spreadsheets, or typed */
    { "g.txt", KITE, "p", "sep=;\r\nsource;target\r\np;q\r\np;r\r\nq;r\r\nr;s\r\n" },
    { "g.txt", KITE, "p", "Links of the swarm,\n,\nsource,target\np,q\np,r\nq,r\nr,s\n\nAs of May\n" },
    { "g.txt", KITE, NULL, "Links\n0,1\n0,2\n1,2\n2,3\n" },
    { "g.txt", KITE, NULL, "Links of the swarm\n\n0 1\n0 2\n1 2\n2 3\n" },
    { "g.txt", KITE, "p", ",,\n,from,to,\n,p,q,\n,p,r,\n,from,to,\n,q,r,\n,r,s,\n" },
    { "g.txt", KITE, "p", "p|q\np|r\nq|r\nr|s\n" },
    { "g.txt", KITE, "a", ",a,b,c,d\na,,1,1,\nb,1,,1,\nc,1,1,,1\nd,,,1,\n" },
    { "g.txt", KITE, "a", "site\ta\tb\tc\td\na\t\t1\t1\t\nb\t1\t\t1\t\nc\t1\t1\t\t1\nd\t\t\t1\t\n" },
    { "g.txt", KITE, "a", "a,b,c,d\n0,1,1,0\n1,0,1,0\n1,1,0,1\n0,0,1,0\n" },
    { "g.txt", KITE, "p;1", "from,to,length\n,,(km)\np;1,q,2\np;1,r,3\nq,r,4\nr,s,5\nTotal,,14\n" },
    { "g.txt", KITE, NULL, ";1;1;\n;;1;\n;;;1\n;;;\n" },
    { "g.txt", KITE, "K\u00f6ln", "K\u00f6ln,Ulm\nKo\u0308ln,Hof\u00a0\nULM,Hof\nhof,Kiel\n" },
    { "g.txt", "0-1 0-2 1-2", NULL, "0,1,5,fibre\n1,2,7,radio\n2,0,9,cable\n" },
    { "g.txt", KITE, "a", "a,b\nb,a,c\nc,a,d\n" },
    { "g.txt", KITE, "a", "graph { a -- A; a -- b; A -- b; b -- B }" },
    { "g.lgl", KITE, "a", "# a\nb 2\nc 3\n# b\nc 1\n# c\nd 1\n" },
    { "g.txt", KITE, NULL, "0 1 1 0\n1 0 1 0\n1 1 0 1\n0 0 1 0\n" },
    { "g.txt", KITE, "a", ";a;b;c;d\na;0;1;1;0\nb;1;0;1;0\nd;0;0;1;0\nc;1;1;0;1\n" },
    { "g.txt", KITE, "a b", "*Vertices 4\n1 \"a b\" 0.0 0.0\n*Edges\n1 2 1.0\n*Edgeslist\n3 1 2 4\n" },
    { "g.txt", "0-1 1-2", NULL, "%%MatrixMarket matrix array real symmetric\n%\n3 3\n1\n-1\n0\n2\n-1\n1\n" },
    { "g.txt", "0-1 1-2", NULL, "%%MatrixMarket matrix coordinate real general\n3 3 3\n1 2 5\n1 3 0\n3 2 1e1\n" },
    { "g.txt", KITE, "x y",
      "/* c */ strict Graph \"g\" { rankdir=LR; node [label=\"\\N\"] a [label=\"x\\ny\", z=<<b>]</b>>]\n"
      "a:p:n--subgraph s { b -- \"c\" } [weight=-1.5] // a -- d\n c--d }" },
    { "g.txt", RING, NULL, "digraph { 3 -> { 0 2 } -> 1 }" },
    { "g.txt", "0-1", "K\xC3\xB6ln & ]",
      "Creator \"igraph\"\nVersion 1\ngraph\n[ edge [ source 5 target 9 value 1e+3 ]\n"
      "node [ id 9 label \"K&#246;ln &amp; ]\" graphics [ id 3 x -1.5 ] ] node [ id 5 ] ]" },
    { "g.txt", "0-1", "Ulm",
      "<gexf><graph><nodes><node id='a' label='Ulm'/><node id='b'/></nodes>"
      "<edges><edge source='a' target='b' weight='3'/></edges></graph></gexf>" },
};

START_TEST(files_of_other_tools_are_read)
{
    p2p_topology *t = read_text(of_tools[_i].file, of_tools[_i].text);

    ck_assert_str_eq(edges_text(t), of_tools[_i].edges);
    ck_assert_pstr_eq(p2p_topology_node_name(t, 0), of_tools[_i].first_name);
    ck_assert_str_eq(p2p_topology_mixing(t), "metropolis");
    p2p_topology_destroy(&t);
}
END_TEST

static const char *const names_last[] = {
    "a,b,c,d,\n0,1,1,0,a\n1,0,1,0,b\n1,1,0,1,c\n0,0,1,0,d\n",
    "a,b,c,d\n0,1,1,0,a\n1,0,1,0,b\n1,1,0,1,c\n0,0,1,0,d\n",
    "Links\n\na;b;c;d;site\n;1;1;;a\n1;;1;;b\n1;1;;1;c\n;;1;;d\n",
    "0 2 3 0 a\n2 0 1 0 b\n3 1 0 1 c\n0 0 1 0 d\n",
};

START_TEST(a_matrix_with_names_in_its_last_column_is_refused)
{
    p2p_topology *t;

    ck_fails(p2p_topology_read(&t, put("g.txt", names_last[_i]), NULL, 0), P2P_EPARSE,
             "move them to the first column");
}
END_TEST

/* Each prefix is in a block of its exact size, so that the sanitizers see a read after its end. */
START_TEST(truncated_files_do_no_harm)
{
    for (size_t len = 1; len < strlen(of_tools[_i].text); len++) {
        uint8_t *bytes = memcpy(malloc(len), of_tools[_i].text, len);
        p2pi_edges edges = { 0 };

        if (p2pi_graph_parse(&edges, of_tools[_i].file, bytes, len) == P2P_OK)
            for (size_t k = 0; k < 2 * edges.count; k++)
                ck_assert_uint_lt(edges.ends[k], edges.nodes);
        p2pi_edges_clear(&edges);
        free(bytes);
    }
}
END_TEST

static const struct {
    const char *file, *text;
    int notice;
} with_blanks[] = {
    { "a.edges", "Ulm New York\nUlm New Delhi\n", 1 }, { "g.txt", "site 1 site 2\nsite 2 site 3\n", 1 },
    { "g.adjlist", "New York Ulm\nUlm\n", 1 },         { "g.adjlist", "\"New York\" Ulm Hof\n", 0 },
    { "a.edges", "Ulm Hof 3\nHof Bonn 2\n", 0 },       { "g.txt", "0: 1 2\n", 0 },
};

START_TEST(names_that_may_be_split_cause_a_notice)
{
    p2p_topology *t = read_text(with_blanks[_i].file, with_blanks[_i].text);

    ck_assert_int_eq(strstr(p2p_topology_notice(t), "names split at spaces") != NULL, with_blanks[_i].notice);
    p2p_topology_destroy(&t);
}
END_TEST

/*
 * The header identifies a NetworkX file, which has one line per node. Splitting "New York" gives one node too many.
 */
START_TEST(split_names_of_networkx_are_refused)
{
    const char *path = put("g.adjlist", "#-c\n# GMT Fri\n# \nNew York Ulm\nUlm\n");
    p2p_topology *t;

    ck_fails(p2p_topology_read(&t, path, NULL, 0), P2P_EPARSE, "3 nodes in 2 lines of networkx");
}
END_TEST

static const char *const with_weights[] = {
    "0 1 0.25\n",
    "a b {'km': 7, 'weight': 0.25}\n",
    "Source,Target,Type,Id,Label,Weight\na,b,Undirected,0,,0.25\n",
    "source;target;weight\na;b;0,25\n",
    ("<graphml><key id='w' for='edge' attr.name='weight'><default> 0.25 </default></key>"
     "<graph><node id='a'/><node id='b'/><edge source='a' target='b'/></graph></graphml>"),
    "graph { edge [weight=0.25] a -- b }",
    "graph [ node [ id 0 ] node [ id 1 ] edge [ source 0 target 1 weight 0.25 ] ]",
    "%%MatrixMarket matrix coordinate real symmetric\n2 2 1\n2 1 0.25\n",
};

START_TEST(weights_are_used_only_on_request)
{
    p2p_topology *t = read_text("g.txt", with_weights[_i]);

    ck_assert(weight_of(t, 0, 1) == 0.5);
    ck_assert_ptr_nonnull(strstr(p2p_topology_notice(t), "`mixing` file keeps them"));
    p2p_topology_destroy(&t);
    ck_ok(p2p_topology_read(&t, path_of("g.txt"), "file", 0));
    ck_assert(weight_of(t, 0, 1) == 0.25);
    p2p_topology_destroy(&t);
}
END_TEST

/* The file's weights are invalid. The rule gives each edge of the path 1 / (1 + maximum degree). */
START_TEST(a_rule_replaces_weights_before_they_are_checked)
{
    p2p_topology *t;

    ck_ok(p2p_topology_read(&t, put("a.edges", MIXING "0 1 70\n1 0 -3\n1 2 far\n"), "max-degree", 0));
    ck_assert(weight_of(t, 0, 1) == 1.0 / 3);
    p2p_topology_destroy(&t);
}
END_TEST

START_TEST(the_largest_component_may_be_taken)
{
    const char *path = put("a.edges", "# node 3 c\n# node 9 x\n1 3\n3 5\n5 1\n0 2\n7 8\n");
    p2p_topology *t;
    char spec[160];

    ck_ok(p2p_topology_read(&t, path, NULL, 1));
    ck_assert_str_eq(edges_text(t), "0-1 0-2 1-2");
    ck_assert_str_eq(p2p_topology_node_name(t, 1), "c");
    ck_assert_str_eq(p2p_topology_notice(t),
                     "nodes renumbered from 0 in ascending order, 5 nodes in smaller components dropped");
    p2p_topology_destroy(&t);
    snprintf(spec, sizeof spec, "file:%s,component=largest", path);
    t = topology_of(spec, NULL, 3);
    ck_assert_uint_eq(p2p_topology_size(t), 3);
    ck_assert_str_eq(p2p_topology_spec(t), spec);
    p2p_topology_destroy(&t);
    ck_fails(p2p_topology_new(&t, spec, NULL, 4, 1), P2P_EINVAL, "3 nodes, but 4 were requested");
}
END_TEST

START_TEST(real_graphml_files_are_read)
{
    static const struct {
        const char *file, *sample, *name;
        size_t node;
    } real[] = { { "Abilene", "sample:abilene", "Indianapolis", 10 }, { "Geant2012", "sample:geant2012", "NL", 0 } };
    p2p_topology_metrics f, g;
    p2p_topology *t, *sample = topology_of(real[_i].sample, NULL, 0);
    char path[4096];

    snprintf(path, sizeof path, "%s/tests/unit/topology/data/%s.graphml", getenv("SRCDIR") ? getenv("SRCDIR") : ".",
             real[_i].file);
    ck_ok(p2p_topology_read(&t, path, NULL, 0));
    check_sound(t);
    ck_ok(p2p_topology_measure(t, &f));
    ck_ok(p2p_topology_measure(sample, &g));
    ck_assert_uint_eq(f.nodes, g.nodes);
    ck_assert_uint_eq(f.edges, g.edges);
    ck_assert_uint_eq(f.diameter, g.diameter);
    check_close(f.gap, g.gap, 1e-14);
    ck_assert_str_eq(p2p_topology_node_name(t, real[_i].node), real[_i].name);
    p2p_topology_destroy(&t);
    p2p_topology_destroy(&sample);
}
END_TEST

#define GRAPH(body) "<graphml><graph edgedefault=\"undirected\">" body "</graph></graphml>"

START_TEST(graphml_is_read)
{
    p2p_topology *t = read_text(
        "c.graphml",
        "\xEF\xBB\xBF<?xml version=\"1.0\"?>\n<!-- made by hand -->\n"
        "<g:graphml xmlns:g=\"http://graphml.graphdrawing.org/xmlns\">"
        "<g:key id=\"k1\" for=\"node\" attr.name=\"label\"/><g:key id=\"k2\" for=\"all\" attr.name=\"name\"/>"
        "<g:key id=\"k3\" for=\"edge\" attr.name=\"label\"/>"
        "<g:graph edgedefault=\"directed\">"
        "<g:edge source=\"n3\" target=\"a\"><g:data key=\"k3\">not a node's</g:data></g:edge>"
        "<g:node id=\"n3\"><g:data key=\"k1\">A &amp; B</g:data><g:data key=\"k2\">other</g:data></g:node>"
        "<g:node id=\"a\"><g:data key=\"k2\">by name\nhere</g:data></g:node><g:node id=\"b\"/>"
        "<g:edge source=\"a\" target=\"n3\"/><g:edge source=\"b\" target=\"b\"/><g:edge source=\"b\" target=\"a\"/>"
        "</g:graph></g:graphml>");

    ck_assert_str_eq(edges_text(t), "0-1 1-2");
    ck_assert_str_eq(p2p_topology_node_name(t, 0), "A & B");
    ck_assert_str_eq(p2p_topology_node_name(t, 1), "by name here");
    ck_assert_str_eq(p2p_topology_node_name(t, 2), "b");
    ck_assert_str_eq(p2p_topology_notice(t),
                     "1 repeated edge merged, 1 loop dropped, directed edges treated as undirected");
    p2p_topology_destroy(&t);
    t = read_text("c.graphml", GRAPH("<node id=\"0\"/><node id=\"1\"/><edge source=\"0\" target=\"1\"/>"));
    ck_assert_ptr_null(p2p_topology_node_name(t, 0));
    p2p_topology_destroy(&t);
}
END_TEST

static const struct {
    const char *text, *message;
} bad_graphml[] = {
    { "<graph/>", "c.graphml:1: <graph>: expected <graphml>" },
    { "<graphml>\n<graph>\n", "c.graphml:3: no element found" },
    { "<graphml>\n<graph>\n</graphml>", "c.graphml:3: mismatched tag" },
    { "<graphml/>", "c.graphml:1: no graph in the file" },
    { GRAPH(""), "c.graphml: no nodes" },
    { "<graphml><graph/>\n<graph/></graphml>", "c.graphml:2: a second graph" },
    { GRAPH("<node id=\"0\"><graph/></node>"), "c.graphml:1: a nested graph" },
    { GRAPH("<node/>"), "c.graphml:1: node 0 has no id" },
    { GRAPH("<node id=\"0\"/>\n<edge source=\"0\"/>"), "c.graphml:2: edge 0 has no target" },
    { GRAPH("<node id=\"0\"/>\n<edge source=\"0\" target=\"x\"/>"),
      "c.graphml:2: edge to node \"x\", which the file does not define" },
    { GRAPH("<node id=\"0\"/><node id=\"0\"/>"), "c.graphml:1: two nodes have the id \"0\"" },
    { GRAPH("\n<hyperedge/>"), "c.graphml:2: a hyperedge: expected edges of two nodes" },
    { GRAPH("<node id=\"0\"/><node id=\"1\"/>"), "c.graphml: not connected" },
    { "<!DOCTYPE g [\n<!ENTITY a \"aa\">]><graphml>&a;</graphml>", "c.graphml:2: entity \"a\" is declared" },
    { "<!DOCTYPE g [<!ENTITY % a SYSTEM \"file:///etc/passwd\"> %a;]><graphml/>",
      "c.graphml:1: entity \"a\" is declared" },
    { "<graphml>&b;</graphml>", "c.graphml:1: undefined entity" },
    { "<graphml><key id=\"w\" for=\"edge\" attr.name=\"mixing-weight\"/><graph><node id=\"0\"/><node id=\"1\"/>"
      "<edge source=\"0\" target=\"1\"><data key=\"w\">half</data></edge></graph></graphml>",
      "c.graphml:1: weight \"half\": expected a number" },
    { "<graphml><key id=\"w\" for=\"edge\" attr.name=\"mixing-weight\"/><graph><node id=\"0\"/><node id=\"1\"/>\n"
      "<edge source=\"0\" target=\"1\"><data key=\"w\">0.5</data></edge>\n<edge source=\"1\" "
      "target=\"0\"/></graph></graphml>",
      "c.graphml:3: the edge has no weight" },
};

START_TEST(bad_graphml_is_refused)
{
    p2p_topology *t = (p2p_topology *)1;
    const char *path = put("c.graphml", bad_graphml[_i].text);

    ck_assert_msg(p2p_topology_read(&t, path, NULL, 0) != P2P_OK, "accepted: %s", bad_graphml[_i].text);
    ck_assert_msg(strstr(p2p_last_error(), bad_graphml[_i].message) != NULL, "message \"%s\", expected \"%s\"",
                  p2p_last_error(), bad_graphml[_i].message);
    ck_assert_ptr_null(t);
}
END_TEST

/* An edge of either format may override the direction that its graph has by default. */
START_TEST(edges_have_their_own_types)
{
    static const char *const texts[] = {
        "<gexf><graph defaultedgetype='directed'><nodes><node id='0'/><node id='1'/><node id='2'/></nodes><edges>"
        "<edge source='0' target='1' type='undirected'/><edge source='1' target='2'/><edge source='2' target='0'/>"
        "</edges></graph></gexf>",
        "<gexf><graph defaultedgetype='mutual'><nodes><node id='0'/><node id='1'/><node id='2'/></nodes><edges>"
        "<edge source='0' target='1'/><edge source='1' target='2' type='directed'/>"
        "<edge source='2' target='0' type='directed'/></edges></graph></gexf>",
        "<graphml><graph edgedefault='directed'><node id='0'/><node id='1'/><node id='2'/>"
        "<edge source='0' target='1' directed='false'/><edge source='1' target='2'/><edge source='2' target='0'/>"
        "</graph></graphml>",
    };
    char spec[160];
    p2p_topology *t, *plain;

    snprintf(spec, sizeof spec, "file:%s,directed=yes", put("a.edges", "0 1\n1 0\n1 2\n2 0\n"));
    plain = topology_of(spec, NULL, 0);
    snprintf(spec, sizeof spec, "file:%s,directed=yes", put("c.graphml", texts[_i]));
    t = topology_of(spec, NULL, 0);
    ck_assert_uint_eq(p2p_topology_hash(t), p2p_topology_hash(plain));
    p2p_topology_destroy(&t);
    p2p_topology_destroy(&plain);
    t = read_text("c.graphml", texts[_i]);
    ck_assert_ptr_nonnull(strstr(p2p_topology_notice(t), "directed edges treated as undirected"));
    p2p_topology_destroy(&t);
}
END_TEST

static const char *const position_files[] = {
    "0 0\n1.5 0\n0.5 1\n0.5 2.5\n",
    "0:0\n1.5:0\n0.5:1\n0.5:2.5\n",
    "\357\273\277x;y\r0;0\r1,5;0\r0,5;1\r0,5;2,5\r",
    "Robots,,\n\"name\",\"x\",\"y\"\nA,\"0\",0 m\nB,1.5,0 m\nC,0.5,1 m\nD,0.5,2.5 m\n",
    ",0,1\n0,0,0\n1,1.5,0\n2,0.5,1\n3,0.5,2.5\n",
    "# metres\nnode\tx\ty\n10\t0\t0\n20\t1.5\t0\n30\t0.5\t1\n40\t0.5\t2.5\n",
};

START_TEST(positions_are_read_as_people_save_them)
{
    char spec[160];
    p2p_topology *t;

    snprintf(spec, sizeof spec, "geometric:range=1.6,file=%s", put("g.txt", position_files[_i]));
    t = topology_of(spec, NULL, 0);
    ck_assert_str_eq(edges_text(t), KITE);
    p2p_topology_destroy(&t);
}
END_TEST

START_TEST(graphml_has_bounds)
{
    char *text = malloc(1 << 16), *at = text + sprintf(text, "<graphml>");
    p2p_topology *t;

    for (int depth = 0; depth < 1000; depth++)
        at += sprintf(at, "<a>");
    ck_fails(p2p_topology_read(&t, put("c.graphml", text), NULL, 0), P2P_EPARSE, "elements nested deeper than 64");
    at = text +
         sprintf(text,
                 "<graphml><key id=\"n\" for=\"node\" attr.name=\"label\"/><graph><node id=\"0\"><data key=\"n\">");
    memset(at, 'x', 1000);
    strcpy(at + 1000, "</data></node></graph></graphml>");
    ck_fails(p2p_topology_read(&t, put("c.graphml", text), NULL, 0), P2P_EPARSE, "longer than 255 bytes");
    free(text);
}
END_TEST

static const char *
put_matrix(size_t rows, size_t cols, const double *entries)
{
    p2p_array array = { .data = (void *)entries, .rows = rows, .cols = cols, .axes = 2, .type = P2P_F64 };

    ck_ok(p2p_array_write(&array, path_of("w.npy")));
    return path_of("w.npy");
}

/* In a matrix, 0 is a valid entry, which means that the edge is absent in that round. */
START_TEST(a_periodic_matrix_has_no_negative_weights)
{
    char spec[P2P_TEXT_MAX];
    p2p_topology *t;

    snprintf(spec, sizeof spec, "periodic:%.200s", put_matrix(2, 2, (double[]){ 1.5, -0.5, -0.5, 1.5 }));
    ck_fails(p2p_topology_new(&t, spec, NULL, 0, 1), P2P_EINVAL, "row 0: weight -0.5: expected at least 0");
}
END_TEST

START_TEST(matrices_are_read)
{
    const double w[] = { 0.75, 0.25, 0, 0.25, 0.5, 0.25, 0, 0.25, 0.75 };
    const double odd[] = { 0.75, 0.25, 0, 0.25, 0.5, 0.5, 0, 0.25, 0.75 };
    const double sums[] = { 0.5, 0.25, 0.25, 0.5 }, nan[] = { 0.5, NAN, NAN, 0.5 }, apart[] = { 1, 0, 0, 1 };
    p2p_topology *t;

    ck_ok(p2p_topology_read(&t, put_matrix(3, 3, w), NULL, 0));
    ck_assert_str_eq(edges_text(t), "0-1 1-2");
    ck_assert(weight_of(t, 0, 0) == 0.75 && weight_of(t, 1, 2) == 0.25);
    p2p_topology_destroy(&t);
    ck_ok(p2p_topology_read(&t, put_matrix(3, 3, (double[]){ 0, 1, 0, 1, 0, 1, 0, 1, 0 }), NULL, 0));
    ck_assert(weight_of(t, 0, 1) == 1.0 / 3);
    p2p_topology_destroy(&t);
    ck_ok(p2p_topology_read(&t, put_matrix(3, 3, odd), "metropolis", 0));
    p2p_topology_destroy(&t);
    ck_fails(p2p_topology_read(&t, put_matrix(3, 3, odd), NULL, 0), P2P_EINVAL,
             "row 1, column 2 is 0.5, but row 2, column 1 is 0.25; W must be symmetric");
    ck_fails(p2p_topology_read(&t, put_matrix(2, 2, sums), NULL, 0), P2P_EINVAL,
             "row 0 sums to 0.75; expected 1 within 1e-12");
    ck_fails(p2p_topology_read(&t, put_matrix(2, 2, nan), NULL, 0), P2P_EINVAL, "row 0, column 1 is nan");
    ck_fails(p2p_topology_read(&t, put_matrix(2, 2, apart), NULL, 0), P2P_EINVAL, "not connected");
    ck_fails(p2p_topology_read(&t, put_matrix(3, 2, w), NULL, 0), P2P_EINVAL,
             "3 x 2 entries; expected a square matrix");
}
END_TEST

START_TEST(weights_may_come_from_a_file)
{
    char mixing[160];
    p2p_topology *t;

    snprintf(mixing, sizeof mixing, "file:%s", put("a.edges", "0 1 0.25\n1 2 0.5\n"));
    t = topology_of("path", mixing, 3);
    ck_assert(weight_of(t, 1, 2) == 0.5 && weight_of(t, 0, 0) == 0.75);
    p2p_topology_destroy(&t);
    ck_fails(p2p_topology_new(&t, "ring", mixing, 3, 1), P2P_EINVAL, "no weight for edge 0 2 of the topology");
    ck_fails(p2p_topology_new(&t, "star", mixing, 3, 1), P2P_EINVAL, "no weight for edge 0 2 of the topology");
    ck_fails(p2p_topology_new(&t, "path", mixing, 4, 1), P2P_EINVAL, "W has 3 rows; expected 4, one per node");
    put("a.edges", "0 1 0.25\n1 2 0.25\n0 2 0.25\n");
    ck_fails(p2p_topology_new(&t, "path", mixing, 3, 1), P2P_EINVAL,
             "weight for 0 2, which is not an edge of the topology");
    put("a.edges", "0 1\n1 2\n");
    ck_fails(p2p_topology_new(&t, "path", mixing, 3, 1), P2P_EPARSE, "a.edges:1: the edge has no weight");
    ck_fails(p2p_topology_new(&t, "path", "file:", 3, 1), P2P_EINVAL, "the path is missing");
    ck_fails(p2p_topology_new(&t, "path", "file:/nowhere.edges", 3, 1), P2P_EIO, "/nowhere.edges: cannot be read");
}
END_TEST

static const struct {
    const char *spec, *mixing;
    size_t nodes;
} written[] = {
    { "ring", "metropolis", 1 },         { "ring", "metropolis", 2 },
    { "star", "best-constant", 9 },      { "sample:abilene", "lazy:stay=0.3", 0 },
    { "erdos-renyi", "metropolis", 50 }, { "sample:karate", "best-constant", 0 },
};

static void
check_reads_back(const p2p_topology *t, p2p_topology_format format, const char *name)
{
    p2p_topology *back;

    ck_ok(p2p_topology_write(t, format, path_of(name)));
    ck_ok(p2p_topology_read(&back, path_of(name), NULL, 0));
    ck_assert_uint_eq(p2p_topology_hash(back), p2p_topology_hash(t));
    for (size_t i = 0; i < p2p_topology_size(t); i++)
        ck_assert_pstr_eq(p2p_topology_node_name(back, i), p2p_topology_node_name(t, i));
    p2p_topology_destroy(&back);
}

START_TEST(what_is_written_reads_back)
{
    p2p_topology *t = topology_of(written[_i].spec, written[_i].mixing, written[_i].nodes), *back;

    check_reads_back(t, P2P_TOPOLOGY_EDGES, "b.edges");
    check_reads_back(t, P2P_TOPOLOGY_GRAPHML, "c.graphml");
    ck_ok(p2p_topology_write(t, P2P_TOPOLOGY_PLAIN, path_of("b.edges")));
    ck_ok(p2p_topology_read(&back, path_of("b.edges"), written[_i].mixing, 0));
    ck_assert_uint_eq(p2p_topology_hash(back), p2p_topology_hash(t));
    p2p_topology_destroy(&back);
    p2p_topology_destroy(&t);
}
END_TEST

/*
 * A reader normally derives w_ii from the row sum of 1. Here that would change its last bit, so it must be written.
 */
START_TEST(odd_diagonals_read_back)
{
    const double w[] = { 0.7000000000000001, 0.3, 0.3, 0.7 };
    p2p_topology *t;

    ck_ok(p2p_topology_read(&t, put_matrix(2, 2, w), NULL, 0));
    check_reads_back(t, P2P_TOPOLOGY_EDGES, "b.edges");
    check_reads_back(t, P2P_TOPOLOGY_GRAPHML, "c.graphml");
    p2p_topology_destroy(&t);
}
END_TEST

START_TEST(dot_is_quoted)
{
    p2p_topology *t = read_text("a.edges", "# node 0 a \"b\" \\ c\n0 1 0.5\n");
    uint8_t *text;
    size_t len;

    ck_ok(p2p_topology_write(t, P2P_TOPOLOGY_DOT, path_of("x.dot")));
    ck_ok(p2pi_file_read(path_of("x.dot"), 10000, &text, &len));
    ck_assert_ptr_nonnull(strstr((char *)text, "label=\"a \\\"b\\\" \\\\ c\""));
    ck_assert_ptr_nonnull(strstr((char *)text, "    0 -- 1 [w=0.5];\n"));
    free(text);
    p2p_topology_destroy(&t);
    ck_ok(p2p_topology_read(&t, path_of("x.dot"), NULL, 0));
    ck_assert_str_eq(p2p_topology_node_name(t, 0), "a \"b\" \\ c");
    p2p_topology_destroy(&t);
}
END_TEST

START_TEST(files_that_are_not_there)
{
    p2p_topology *t;

    ck_fails(p2p_topology_read(&t, path_of("none"), NULL, 0), P2P_EIO, "none: cannot be read: No such file");
    ck_fails(p2p_topology_read(&t, folder, NULL, 0), P2P_EIO, "cannot be read: Is a directory");
    ck_fails(p2p_topology_new(&t, "file:", NULL, 0, 1), P2P_EINVAL, "the path is missing; expected file:PATH");
    ck_fails(p2p_topology_new(&t, "file:x,y", NULL, 0, 1), P2P_EPARSE,
             "unknown option \"y\"; allowed: path, component");
    ck_fails(p2p_topology_new(&t, "sample:nothing", NULL, 0, 1), P2P_EINVAL, "expected one of: abilene, africa");
    ck_fails(p2p_topology_new(&t, "sample:../topologies/karate", NULL, 0, 1), P2P_EINVAL, "is not installed");
    /* Installed ones are found by name. */
    t = topology_of("file:karate", NULL, 34);
    ck_assert_str_eq(p2p_topology_spec(t), "file:karate");
    p2p_topology_destroy(&t);
    t = topology_of("sample:name=karate.edges", NULL, 34);
    ck_assert_str_eq(p2p_topology_spec(t), "sample:karate.edges");
    p2p_topology_destroy(&t);
}
END_TEST

Suite *
graph_files_suite(void)
{
    Suite *s = suite_create("graph_files");
    TCase *tc = tcase_create("graph files");

    tcase_add_checked_fixture(tc, make_folder, remove_folder);
    tcase_add_test(tc, edge_lists_are_read);
    tcase_add_test(tc, edge_lists_carry_weights);
    tcase_add_loop_test(tc, bad_edge_lists_are_refused, 0, sizeof bad_lists / sizeof *bad_lists);
    tcase_add_loop_test(tc, files_of_other_tools_are_read, 0, sizeof of_tools / sizeof *of_tools);
    tcase_add_loop_test(tc, a_matrix_with_names_in_its_last_column_is_refused, 0,
                        sizeof names_last / sizeof *names_last);
    tcase_add_loop_test(tc, truncated_files_do_no_harm, 0, sizeof of_tools / sizeof *of_tools);
    tcase_add_loop_test(tc, weights_are_used_only_on_request, 0, sizeof with_weights / sizeof *with_weights);
    tcase_add_loop_test(tc, names_that_may_be_split_cause_a_notice, 0, sizeof with_blanks / sizeof *with_blanks);
    tcase_add_test(tc, split_names_of_networkx_are_refused);
    tcase_add_test(tc, a_rule_replaces_weights_before_they_are_checked);
    tcase_add_test(tc, the_largest_component_may_be_taken);
    tcase_add_loop_test(tc, real_graphml_files_are_read, 0, 2);
    tcase_add_test(tc, graphml_is_read);
    tcase_add_loop_test(tc, bad_graphml_is_refused, 0, sizeof bad_graphml / sizeof *bad_graphml);
    tcase_add_loop_test(tc, edges_have_their_own_types, 0, 3);
    tcase_add_loop_test(tc, positions_are_read_as_people_save_them, 0,
                        sizeof position_files / sizeof *position_files);
    tcase_add_test(tc, graphml_has_bounds);
    tcase_add_test(tc, matrices_are_read);
    tcase_add_test(tc, a_periodic_matrix_has_no_negative_weights);
    tcase_add_test(tc, weights_may_come_from_a_file);
    tcase_add_loop_test(tc, what_is_written_reads_back, 0, sizeof written / sizeof *written);
    tcase_add_test(tc, odd_diagonals_read_back);
    tcase_add_test(tc, dot_is_quoted);
    tcase_add_test(tc, files_that_are_not_there);
    tcase_set_timeout(tc, 120);
    suite_add_tcase(s, tc);
    return s;
}
