/* p2popt-lab gof: tests whether a column of the data follows a distribution, with a few bits per sample. */
#include "common/json_output.h"
#include "common/plugin_arguments.h"
#include "gof/gof_errors.h"
#include "gof/gof_poll.h"
#include "gof/gof_test.h"
#include "lab_commands.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    OPTION_REFERENCE = 256,
    OPTION_COLUMN,
    OPTION_BITS,
    OPTION_SHARED,
    OPTION_EPS,
    OPTION_LEVEL,
    OPTION_ROUNDS,
    OPTION_PVALUE,
    OPTION_ALTERNATIVE,
    OPTION_USERS,
    OPTION_TRIALS,
    OPTION_SWARM,
    OPTION_NODES,
    OPTION_TOPOLOGY,
    OPTION_DATA,
    OPTION_SHARD,
    OPTION_SEED,
    OPTION_TRANSPORT,
    OPTION_RANK,
    OPTION_CERTIFICATE,
    OPTION_JSON
};
enum { EXIT_REJECT = 3, NODES_MAX = 1000000, USERS_MAX = 100000000, TRIALS_MAX = 1000000, TRIALS = 100 };

typedef struct {
    const char *reference, *column, *swarm_file;
    const char *given[4]; /* topology, data, shard, seed */
    const char *needless; /* name of a given option that --alternative does not use */
    double level;
    long long nodes;
    bool json;
    swarm_part part;
    p2p_swarm *swarm;
    gof_users users;
    gof_test test;
    gof_experiment experiment; /* of --alternative */
} fit;

/* ---- the answer */

static const char *
word_for(const fit *f, const gof_verdict *v)
{
    if (v->p_value <= f->level)
        return "reject";
    return (double)v->users < v->needed ? "inconclusive" : "accept";
}

static void
print_text(const fit *f, const gof_verdict *v)
{
    const gof_round *r = &f->test.round[0];

    printf("%s: p-value %.3g, level %g, distance %g\n", word_for(f, v), v->p_value, f->level, f->test.eps);
    printf("%zu users, %.0f needed; Z = %.3g, deviation %.3g\n", v->users, v->needed, v->z, v->deviation);
    printf("%zu symbols as %zu, in %zu parts of %zu users or more; %u shared bits", f->users.symbols,
           r->domain.images, r->statistic.parts, v->least, f->test.shared);
    if (f->test.wished > f->test.shared)
        printf(" of %u, since more would not help", f->test.wished);
    putchar('\n');
}

static void
print_json(const fit *f, const gof_verdict *v)
{
    const gof_round *r = &f->test.round[0];
    json_t *object = json_pack("{s:s, s:o, s:o, s:o, s:I, s:o, s:I, s:I, s:I, s:I, s:I}", "verdict", word_for(f, v),
                               "p_value", json_number(v->p_value), "z", json_number(v->z), "deviation",
                               json_number(v->deviation), "users", (json_int_t)v->users, "users_needed",
                               json_number(v->needed), "symbols", (json_int_t)f->users.symbols, "images",
                               (json_int_t)r->domain.images, "parts", (json_int_t)r->statistic.parts, "least_users",
                               (json_int_t)v->least, "shared_bits", (json_int_t)f->test.shared);

    json_print(object, JSON_COMPACT);
}

/* ---- the whole */

/* Read the configuration, and let the command-line options override its settings. */
static p2p_status
apply_settings(fit *f)
{
    static const char *const settings[] = { "topology", "data", "shard", "seed" };

    P2P_TRY(f->swarm_file != NULL ? p2p_swarm_read(&f->swarm, f->swarm_file) : p2p_swarm_new(&f->swarm));
    for (size_t i = 0; i < sizeof settings / sizeof *settings; i++)
        if (f->given[i] != NULL)
            P2P_TRY(p2p_swarm_set(f->swarm, settings[i], f->given[i]));
    f->test.seed = strtoull(p2p_swarm_get(f->swarm, "seed"), NULL, 10);
    return p2p_swarm_check_data_file(f->swarm);
}

static p2p_status
make_swarm(fit *f)
{
    P2P_TRY(apply_settings(f));
    return swarm_part_fill(f->swarm, (size_t)f->nodes);
}

static p2p_status
hold_poll(fit *f, uint32_t *answers)
{
    char question[96];
    const gof_poll poll = { .swarm = f->swarm,
                            .question = question,
                            .bits = f->test.bits,
                            .users = f->users.count,
                            .ask = gof_test_ask,
                            .user = &f->test,
                            .part = &f->part };

    gof_test_describe(&f->test, question, sizeof question);
    return gof_poll_hold(&poll, answers);
}

static p2p_status
test(fit *f, gof_verdict *v)
{
    uint32_t *answers;
    p2p_status st;

    P2P_TRY(make_swarm(f));
    P2P_TRY(gof_users_read(&f->users, f->reference, p2p_swarm_get(f->swarm, "data"), f->column,
                           p2p_swarm_get(f->swarm, "shard"), p2p_swarm_size(f->swarm)));
    f->test.users = &f->users;
    P2P_TRY(gof_test_open(&f->test));
    if ((answers = malloc(f->users.count * sizeof *answers)) == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for %zu users", f->users.count);
    st = hold_poll(f, answers);
    if (st == P2P_OK)
        st = gof_test_decide(&f->test, answers, v);
    free(answers);
    return st;
}

static int
run_test(fit *f)
{
    gof_verdict v;
    p2p_status st;

    if (f->experiment.users > 0 || f->experiment.trials > 0)
        return command_usage_error(&gof_command, "--users and --trials need --alternative");
    st = swarm_part_check(&f->part, f->swarm_file);
    if (st == P2P_OK)
        st = test(f, &v);
    if (st == P2P_OK)
        (f->json ? print_json : print_text)(f, &v);
    gof_test_clear(&f->test);
    gof_users_clear(&f->users);
    p2p_swarm_destroy(&f->swarm);
    if (st != P2P_OK)
        return command_failure(&gof_command, st);
    if (command_flush(&gof_command) != EXIT_OK)
        return EXIT_RUN;
    return v.p_value <= f->level ? EXIT_REJECT : EXIT_OK;
}

/* ---- error rates */

static void
print_errors(const fit *f, const gof_errors *e)
{
    if (f->json)
        json_print(
            json_pack("{s:o, s:o}", "type_1_error", json_number(e->rejected), "type_2_error", json_number(e->missed)),
            JSON_COMPACT);
    else
        printf("%zu tests of %zu users for each distribution\n"
               "type I error:  %.3g %% reject users from the reference\n"
               "type II error: %.3g %% do not reject users from the alternative\n",
               f->experiment.trials, f->experiment.users, 100 * e->rejected, 100 * e->missed);
}

static int
run_experiment(fit *f)
{
    gof_errors errors;
    p2p_status st;

    if (f->needless != NULL)
        return command_usage_error(&gof_command, "--%s has no effect with --alternative", f->needless);
    if (f->experiment.users == 0)
        return command_usage_error(&gof_command, "--alternative needs --users");
    if (f->experiment.trials == 0)
        f->experiment.trials = TRIALS;
    f->experiment.reference = f->reference;
    f->experiment.level = f->level;
    st = apply_settings(f);
    if (st == P2P_OK)
        st = gof_errors_measure(&errors, &f->experiment, &f->test);
    p2p_swarm_destroy(&f->swarm);
    if (st != P2P_OK)
        return command_failure(&gof_command, st);
    print_errors(f, &errors);
    return command_flush(&gof_command);
}

/* ---- arguments */

static const command_option options[] = {
    OPTION_GROUP(GROUP_COMMON),
    { "reference", OPTION_REFERENCE, "FILE",
      "file with the probabilities of the symbols 0, 1, ..., one per line (required)" },
    { "data", OPTION_DATA, "FILE", "data file with one user per row" },
    { "column", OPTION_COLUMN, "NAME|N", "column that contains the symbol [the last column]" },
    { "nodes", OPTION_NODES, "N", "number of nodes [from the topology]" },
    { "json", OPTION_JSON, NULL, "print one JSON object" },
    OPTION_GROUP("Test"),
    { "bits", OPTION_BITS, "L", "number of bits that each user sends [4]" },
    { "shared-bits", OPTION_SHARED, "S",
      "shared random bits that select a map to a smaller alphabet [the value that needs the fewest users]" },
    { "eps", OPTION_EPS, "X", "smallest total variation distance to detect [0.2]" },
    { "level", OPTION_LEVEL, "X", "significance level: reject if the p-value is at most this [0.05]" },
    { "rounds", OPTION_ROUNDS, "R", "number of tests, each with its own users and map [3; 1 without maps]" },
    { "pvalue", OPTION_PVALUE, "simulated|normal",
      "how to compute the p-value; normal is faster but rejects slightly too often [simulated]" },
    { "seed", OPTION_SEED, "N", "random seed [1]" },
    OPTION_GROUP("Error rates"),
    { "alternative", OPTION_ALTERNATIVE, "FILE",
      "measure the error rates on users drawn from the reference and from this distribution" },
    { "users", OPTION_USERS, "N", "number of users per test" },
    { "trials", OPTION_TRIALS, "N", "number of tests per distribution [100]" },
    OPTION_GROUP("Swarm"),
    { "topology", OPTION_TOPOLOGY, "TOPOLOGY", "communication graph [as for p2popt run]" },
    { "shard", OPTION_SHARD, "RULE", "how to partition the rows among the nodes [contiguous]" },
    { "transport", OPTION_TRANSPORT, "sim|inproc", "transport within this process [sim]" },
    { "swarm", OPTION_SWARM, "FILE", "swarm configuration file, for the options below" },
    { "rank", OPTION_RANK, "I", "run only node I and connect to the other nodes" },
    { "key", OPTION_CERTIFICATE, "FILE", "secret key file of the node selected by --rank" },
    PLUGIN_OPTION,
    { NULL, 0, NULL, NULL },
};

/* An option on the users and the nodes of a single test. */
static void
take_input(fit *f, int opt)
{
    const command *self = &gof_command;

    if (opt != OPTION_SEED)
        f->needless = command_row_of(self, opt)->name;
    switch (opt) {
    case OPTION_COLUMN:
        f->column = optarg;
        break;
    case OPTION_EPS:
        f->test.eps = command_number(self, "eps", optarg, 1e-9, 1);
        break;
    case OPTION_SWARM:
        f->swarm_file = optarg;
        break;
    case OPTION_NODES:
        f->nodes = command_integer(self, "nodes", optarg, 1, NODES_MAX);
        break;
    case OPTION_TRANSPORT:
        f->part.transport = optarg;
        break;
    case OPTION_RANK:
        f->part.rank = command_integer(self, "rank", optarg, 0, NODES_MAX);
        break;
    case OPTION_CERTIFICATE:
        f->part.certificate = optarg;
        break;
    default:
        f->given[opt - OPTION_TOPOLOGY] = optarg;
    }
}

static void
take(fit *f, int opt)
{
    const command *self = &gof_command;

    switch (opt) {
    case OPTION_REFERENCE:
        f->reference = optarg;
        break;
    case OPTION_BITS:
        f->test.bits = (unsigned)command_integer(self, "bits", optarg, 1, GOF_BITS_MAX);
        break;
    case OPTION_SHARED:
        f->test.wished = (unsigned)command_integer(self, "shared-bits", optarg, 0, GOF_SHARED_MAX);
        break;
    case OPTION_LEVEL:
        f->level = command_number(self, "level", optarg, 1e-9, 0.5);
        break;
    case OPTION_ROUNDS:
        f->test.rounds = (unsigned)command_integer(self, "rounds", optarg, 1, GOF_ROUNDS_MAX);
        break;
    case OPTION_PVALUE:
        f->test.normal = command_choice(self, opt, optarg) == 1;
        break;
    case OPTION_ALTERNATIVE:
        f->experiment.alternative = optarg;
        break;
    case OPTION_USERS:
        f->experiment.users = (size_t)command_integer(self, "users", optarg, 2, USERS_MAX);
        break;
    case OPTION_TRIALS:
        f->experiment.trials = (size_t)command_integer(self, "trials", optarg, 1, TRIALS_MAX);
        break;
    case OPTION_JSON:
        f->json = true;
        break;
    default:
        take_input(f, opt);
    }
}

static int
run(int argc, char **argv)
{
    static fit f = { .level = 0.05,
                     .part = { .usual = "sim", .rank = -1 },
                     .test = { .bits = 4, .wished = GOF_AUTO, .rounds = GOF_AUTO, .eps = 0.2 } };
    int opt;

    while ((opt = command_next_option(&gof_command, argc, argv)) != -1)
        take(&f, opt);
    command_no_operands(&gof_command, argc, argv);
    if (f.reference == NULL)
        return command_usage_error(&gof_command, "--reference is missing");
    return f.experiment.alternative != NULL ? run_experiment(&f) : run_test(&f);
}

const command gof_command = {
    .name = "gof",
    .summary = "Test whether all nodes' data follow a distribution",
    .usage = "--reference FILE [OPTION]...",
    .options = options,
    .run = run,
    .examples = { { "Test the symbols in users.txt against the probabilities in even.tsv",
                    "p2popt-lab gof --reference even.tsv --data users.txt --nodes 8" },
                  { "Limit each user's answer to 3 bits",
                    "p2popt-lab gof --reference even.tsv --data users.txt --nodes 8 --bits 3" } },
};
