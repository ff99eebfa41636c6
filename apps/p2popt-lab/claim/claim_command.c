/* p2popt-lab claim: tests claims made in published papers. */
#include "claim/claim_file.h"
#include "claim/claim_plot.h"
#include "claim/claim_report.h"
#include "common/completion.h"
#include "common/output_file.h"
#include "common/plugin_arguments.h"
#include "common/signals.h"
#include "common/terminal.h"
#include "lab_commands.h"

#include <stdlib.h>

enum { OPTION_ALL = 256, OPTION_SHORT, OPTION_SEED, OPTION_JOBS, OPTION_OUTPUT };
enum { EXIT_UNEXPECTED = 3, LAST_SET = 999999 };

/* The short form helps to write an experiment, so it must not see the seeds of the verdict. */
static const claim_design short_form = { { .seed = 1, .candidates = 1, .seeds = 3 }, 0.05 };
static const claim_design full_form = { { .seed = 100, .seeds = CLAIM_SEEDS }, 0.01 };

static const command_option options[] = {
    OPTION_GROUP(GROUP_COMMON),
    { "all", OPTION_ALL, NULL, "test all installed claims and print one line for each" },
    { "short", OPTION_SHORT, NULL, "skip tuning and use three seeds" },
    { "seed", OPTION_SEED, "N", "which set of seeds to use [100, or 1 with --short]" },
    { "jobs", OPTION_JOBS, "N", "number of parallel runs [1]" },
    { "output", OPTION_OUTPUT, "DIR", "directory for table.md and the plots [claims with --all, otherwise none]" },
    PLUGIN_OPTION,
    FORCE_OPTION,
    { NULL, 0, NULL, NULL },
};

typedef struct {
    bool all;
    bool as_recorded; /* the design is that of the recorded verdicts */
    claim_design design;
    trial_pool pool;
    const char *output; /* NULL: no files */
    p2p_save save;      /* of the table */
    FILE *table;
    bool no_gnuplot;
    size_t unexpected;
    int failure; /* exit status of the last error; 0: none */
} testing;

/* An error is reported at once, and the other claims are still tested. */
static bool
succeeds(testing *t, p2p_status st)
{
    if (st != P2P_OK)
        t->failure = command_failure(&claim_command, st);
    return st == P2P_OK;
}

static void
write_plot(testing *t, const claim_experiment *e)
{
    const p2p_status st = claim_plot(e, t->output);

    t->no_gnuplot = st == P2P_ENOTSUP;
    if (t->no_gnuplot)
        fprintf(stderr, "p2popt-lab claim: only the table was written: %s\n", p2p_last_error());
    else
        succeeds(t, st);
}

static bool
is_unexpected(const testing *t, const claim_experiment *e)
{
    const claim *c = e->claim;

    if (e->verdict == CLAIM_NOT_REPRODUCED)
        return c->recorded == CLAIM_REPRODUCED || c->reason == NULL;
    if (e->verdict == CLAIM_UNDECIDED)
        return c->recorded == CLAIM_REPRODUCED && t->as_recorded;
    return e->verdict == CLAIM_REPRODUCED && c->recorded == CLAIM_NOT_REPRODUCED;
}

static void
report(testing *t, const claim_experiment *e)
{
    t->unexpected += is_unexpected(t, e);
    if (t->all)
        claim_print_line(stdout, e);
    else
        claim_print_report(stdout, e);
    fflush(stdout);
    if (t->output == NULL)
        return;
    claim_print_row(t->table, e);
    if (!t->no_gnuplot)
        write_plot(t, e);
}

static void
test_claim(testing *t, const claim *c)
{
    claim_experiment e;

    if (succeeds(t, claim_experiment_run(&e, c, &t->design, &t->pool)))
        report(t, &e);
    else if (t->output != NULL)
        claim_print_failed_row(t->table, c, p2p_last_error());
    claim_experiment_clear(&e);
    trial_pool_trim(&t->pool);
}

static p2p_status
begin_table(testing *t)
{
    P2P_TRY(output_folder(t->output));
    const p2p_status st = output_open(&t->save, t->output, "table.md", &t->table);

    if (st != P2P_OK)
        return p2p_save_finish(&t->save, st);
    claim_print_head(t->table);
    return P2P_OK;
}

static void
test_claims(testing *t, const claim *claims, size_t count)
{
    size_t tested = 0;

    if (t->output != NULL && !succeeds(t, begin_table(t)))
        return;
    signals_watch();
    for (; tested < count && !signals_stopped(); tested++) {
        if (tested > 0 && !t->all)
            putchar('\n');
        test_claim(t, &claims[tested]);
    }
    trial_pool_clear(&t->pool);
    if (tested < count)
        succeeds(t, p2p_fail(P2P_EIO, "stopped after %zu of %zu claims", tested, count));
    if (t->output != NULL && succeeds(t, p2p_save_finish(&t->save, P2P_OK)))
        printf("results: %s/table.md\n", t->output);
}

/* All files are read before the first experiment, so that a mistake costs no time. */
static void
handle(testing *t, char *const *names, size_t count, bool only_list)
{
    claim *claims = calloc(count, sizeof *claims);
    p2p_status st = P2P_OK;

    if (claims == NULL) {
        succeeds(t, p2p_fail(P2P_ENOMEM, "no memory for %zu claims", count));
        return;
    }
    for (size_t i = 0; i < count && st == P2P_OK; i++) {
        st = claim_read(&claims[i], names[i]);
        if (st == P2P_OK && only_list)
            terminal_field(stdout, 21, claims[i].name, "%s", claims[i].statement);
    }
    if (succeeds(t, st) && !only_list)
        test_claims(t, claims, count);
    free(claims);
}

static void
read_arguments(testing *t, int argc, char **argv)
{
    bool is_short = false;
    long long set = -1;
    int opt;

    while ((opt = command_next_option(&claim_command, argc, argv)) != -1) {
        if (opt == OPTION_ALL)
            t->all = true;
        else if (opt == OPTION_SHORT)
            is_short = true;
        else if (opt == OPTION_SEED)
            set = command_integer(&claim_command, "seed", optarg, 0, LAST_SET);
        else if (opt == OPTION_JOBS)
            t->pool.jobs.size = (size_t)command_integer(&claim_command, "jobs", optarg, 1, JOBS_MAX);
        else
            t->output = optarg;
    }
    if (argc > 1 && t->all == (optind < argc))
        exit(command_usage_error(&claim_command, "expected either names of claims or --all"));
    t->as_recorded = !is_short && set < 0;
    t->design = is_short ? short_form : full_form;
    if (set >= 0)
        t->design.config.seed = (uint64_t)set;
    if (t->all && t->output == NULL)
        t->output = "claims";
    command_protect_in(&claim_command, t->output, "table.md");
}

static int
run(int argc, char **argv)
{
    static testing t = { .pool.jobs.size = 1 };
    glob_t installed = { 0 };

    read_arguments(&t, argc, argv);
    if (optind < argc)
        handle(&t, argv + optind, (size_t)(argc - optind), false);
    else if (succeeds(&t, claim_list(&installed)))
        handle(&t, installed.gl_pathv, installed.gl_pathc, !t.all);
    globfree(&installed);
    if (command_flush(&claim_command) != EXIT_OK)
        return EXIT_RUN;
    if (t.failure != EXIT_OK)
        return t.failure;
    return t.unexpected > 0 ? EXIT_UNEXPECTED : EXIT_OK;
}

static void
offer_claims(void)
{
    glob_t paths;

    if (claim_list(&paths) != P2P_OK)
        return;
    for (size_t i = 0; i < paths.gl_pathc; i++) {
        const char *name = strrchr(paths.gl_pathv[i], '/') + 1;

        completion_offer(name, strlen(name) - strlen(".claim"), "");
    }
    globfree(&paths);
}

const command claim_command = {
    .name = "claim",
    .summary = "Test a paper's claim against the competing method",
    .usage = "[OPTION]... [NAME|FILE]...",
    .options = options,
    .run = run,
    .examples = { { "List the claims", "p2popt-lab claim" },
                  { "Test one claim quickly", "p2popt-lab claim --short cafe-s" } },
    .operands = "FILE",
    .list_operands = offer_claims,
};
