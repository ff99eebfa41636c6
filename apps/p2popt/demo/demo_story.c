/* The demo tells three stories about one problem. Each story runs a few commands and compares their results. */
#include "demo/demo_story.h"

#include "common/terminal.h"

#include <math.h>
#include <stdarg.h>
#include <stdio.h>

#define GRANTS "p2popt run --nodes 8 --data sample:grants --problem logistic:lambda=0.01 --dtype f32"
#define TO_THE_OPTIMUM GRANTS " --topology ring --tolerance 1e-8"
#define COMPRESSED_RUN TO_THE_OPTIMUM " --method acold --compressor qinf:bits=4"
#define DEFAULT_RUN GRANTS " --tolerance 1e-8"
#define UNDER_ATTACK GRANTS " --topology complete --tolerance 0 --rounds 200 --attack sign-flip@3"
#define SLOW_LINK "--transport sim:latency=20ms,bandwidth=1mbit"

enum { UNCOMPRESSED, COMPRESSED, DEFAULT, KILLED, ATTACKED, DEFENDED };
enum { INDENT = 3, TEXT_SIZE = 600 };

/* Returns true if the result supports the text of its step. `steps` holds the results up to this one. */
typedef bool step_check(const demo_step *steps, const demo_run *run);
static step_check converges, sends_less_than_uncompressed, sends_less_than_cold, rejoins, is_harmed, is_protected;

static const struct {
    const char *name, *text, *command;
    bool is_also_simulated; /* the simulator repeats the run to time it on slow links */
    step_check *check;
} plan[DEMO_STEPS] = {
    [UNCOMPRESSED] = { "uncompressed",
                       "The nodes form a ring and run acold, which is COLD with momentum. First, they "
                       "send 32-bit floats.",
                       TO_THE_OPTIMUM " --method acold --compressor identity", true, converges },
    [COMPRESSED] = { "compressed",
                     "Now each node sends the difference from the vector that its neighbours already hold, "
                     "quantised to 4 bits per coordinate.",
                     COMPRESSED_RUN, true, sends_less_than_uncompressed },
    [DEFAULT] = { "default",
                  "The default method, gossip-lbfgs, connects all nodes. Each sends the quantised change of its "
                  "gradient, and all take the same L-BFGS step.",
                  DEFAULT_RUN, true, sends_less_than_cold },
    [KILLED] = { "node-killed",
                 "The 4-bit run is repeated, but node 3 is killed with SIGKILL after round 50. The other nodes "
                 "continue while a new process starts and takes its place.",
                 COMPRESSED_RUN " --kill 3:50 --return-timeout 60 --report-every 1", false, rejoins },
    [ATTACKED] = { "attacked",
                   "All nodes are now connected to each other and run for exactly 200 rounds. Node 3 is malicious "
                   "and negates every vector that it sends. By default, the others trust it.",
                   UNDER_ATTACK, false, is_harmed },
    [DEFENDED] = { "defended",
                   "With --max-byzantine 1, the nodes switch to a robust method, byz-ef21, which limits the "
                   "influence of any one node. They are not told who the attacker is.",
                   UNDER_ATTACK " --max-byzantine 1", false, is_protected },
};

static void P2P_PRINTF(1, 2) print_paragraph(const char *format, ...)
{
    char text[TEXT_SIZE];
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    putchar('\n');
    terminal_wrap(stdout, 0, INDENT, text);
}

/* ---- checks */

static bool
converges(const demo_step *steps, const demo_run *run)
{
    (void)steps;
    return run->has_converged;
}

static bool
sends_less_than_uncompressed(const demo_step *steps, const demo_run *run)
{
    return run->has_converged && run->bytes < steps[UNCOMPRESSED].run.bytes;
}

static bool
sends_less_than_cold(const demo_step *steps, const demo_run *run)
{
    return run->has_converged && run->bytes < steps[COMPRESSED].run.bytes;
}

static bool
rejoins(const demo_step *steps, const demo_run *run)
{
    (void)steps;
    return run->has_converged && run->absent_until >= run->absent_from;
}

/* The attack holds the model near x = 0, where f - f* = 0.175 and rounding errors decide the accuracy. */
static bool
is_harmed(const demo_step *steps, const demo_run *run)
{
    (void)steps;
    return run->suboptimality > 0.1;
}

static bool
is_protected(const demo_step *steps, const demo_run *run)
{
    const bool is_good = run->suboptimality < 0.05 && run->accuracy > steps[COMPRESSED].run.accuracy - 0.05;

    return is_good && run->loss_ratio < 1;
}

static p2p_status
check_step(const demo_step *steps, size_t i)
{
    const demo_run *run = &steps[i].run, *repeated = &steps[i].repeated;
    const char *error = run->error[0] != '\0' ? run->error : repeated->error;

    if (error[0] != '\0')
        return p2p_fail(P2P_EREFUSED, "the run \"%s\" failed: %s", plan[i].name, error);
    if (!plan[i].check(steps, run))
        return p2p_fail(P2P_EREFUSED, "the run \"%s\" did not give the expected result; please report this as a bug",
                        plan[i].name);
    if (plan[i].is_also_simulated && repeated->rounds != run->rounds)
        return p2p_fail(P2P_EREFUSED, "the run \"%s\" took %.0f rounds in the simulator but %.0f over TCP",
                        plan[i].name, repeated->rounds, run->rounds);
    return P2P_OK;
}

/* ---- steps */

/* The simulated run, if there is one, writes the result folder, so that the web page shows the times in the table. */
static p2p_status
run_step(demo_step *step, size_t i, const char *folder)
{
    const bool repeats = plan[i].is_also_simulated;
    demo_run runs[DEMO_RUNS_AT_ONCE] = { 0 }, *shown = &runs[repeats];
    p2p_status st;

    snprintf(runs[0].line, DEMO_LINE_SIZE, "%s", plan[i].command);
    if (repeats)
        snprintf(runs[1].line, DEMO_LINE_SIZE, "%s " SLOW_LINK, plan[i].command);
    if (folder != NULL &&
        (size_t)snprintf(shown->folder, sizeof shown->folder, "%s/%s", folder, plan[i].name) >= sizeof shown->folder)
        return p2p_fail(P2P_EINVAL, "%s: the path is too long", folder);
    print_paragraph("%s", plan[i].text);
    terminal_command(stdout, INDENT, runs[0].line);
    fflush(stdout);
    st = demo_run_all(runs, repeats ? 2 : 1);
    *step = (demo_step){ .name = plan[i].name,
                         .folder = repeats ? step->repeated.folder : step->run.folder,
                         .run = runs[0],
                         .repeated = runs[1] };
    return st;
}

/* ---- conclusions */

static void
conclude_compression(const demo_step *steps)
{
    printf("\n%*s%-12s %9s %7s %14s %19s\n", INDENT, "", "run", "f - f*", "rounds", "sent per node",
           "time on slow links");
    for (size_t i = UNCOMPRESSED; i <= DEFAULT; i++)
        printf("%*s%-12s %9.2e %7.0f %14s %19s\n", INDENT, "", steps[i].name, steps[i].run.suboptimality,
               steps[i].run.rounds, p2p_quantity_format(P2P_SIZE, steps[i].run.bytes).s,
               p2p_quantity_format(P2P_TIME, steps[i].repeated.simulated_seconds).s);
    print_paragraph("Compression saves %.0f %% of acold's traffic at the same tolerance. On a stable network, "
                    "The default method needs even less, and far fewer rounds.",
                    100 * (1 - steps[COMPRESSED].run.bytes / steps[UNCOMPRESSED].run.bytes));
    print_paragraph("The last column is simulated, for links of 1 Mbit/s with 20 ms latency, and excludes computing "
                    "time. To reproduce it, add " SLOW_LINK ". All other numbers are measured over TCP.");
}

static void
conclude_faults(const demo_step *steps)
{
    const demo_run *run = &steps[KILLED].run;

    print_paragraph("Node 3 dropped out in round %.0f and was back in round %.0f. The run converged to f - f* = %.2e "
                    "after %.0f rounds, compared with %.0f rounds without the crash.",
                    run->absent_from, run->absent_until, run->suboptimality, run->rounds,
                    steps[COMPRESSED].run.rounds);
}

static void
conclude_attack(const demo_step *steps)
{
    const demo_run *defended = &steps[DEFENDED].run;

    printf("\n%*s%-12s %9s %18s\n", INDENT, "", "run", "f - f*", "training accuracy");
    for (size_t i = ATTACKED; i <= DEFENDED; i++)
        printf("%*s%-12s %9.2e %16.1f %%\n", INDENT, "", steps[i].name, steps[i].run.suboptimality,
               100 * steps[i].run.accuracy);
    print_paragraph(
        "The defended model is approximate; the optimum in part 1 has an accuracy of %.1f %%. Finally, the nodes "
        "compare their losses to check that the model has learnt something. It has: even if one node misreported its "
        "loss, the loss on the honest nodes' data is at least %.0f %% lower than that of a constant prediction.",
        100 * steps[COMPRESSED].run.accuracy, floor(100 * (1 - defended->loss_ratio)));
}

static const struct {
    const char *title;
    size_t first, last; /* steps */
    void (*conclude)(const demo_step *steps);
} stories[] = {
    { "Compression: the same optimum with less traffic", UNCOMPRESSED, DEFAULT, conclude_compression },
    { "Faults: a node crashes and rejoins", KILLED, KILLED, conclude_faults },
    { "An attack: one node sends false updates", ATTACKED, DEFENDED, conclude_attack },
};

p2p_status
demo_story_run(demo_step *steps, const char *folder)
{
    terminal_wrap(stdout, 0, 0,
                  "Eight nodes train a logistic regression with 1845 parameters that predicts the outcome of 8708 "
                  "research grant applications. Each node is a process on this machine that trains on its share of "
                  "the data and talks only to its neighbours, over encrypted TCP. Below, f - f* is the difference "
                  "between the training loss and its minimum.");
    for (size_t s = 0; s < sizeof stories / sizeof *stories; s++) {
        printf("\n%s%zu. %s%s\n", terminal_colour(stdout, STYLE_HEADING), s + 1, stories[s].title,
               terminal_colour(stdout, STYLE_PLAIN));
        for (size_t i = stories[s].first; i <= stories[s].last; i++) {
            P2P_TRY(run_step(&steps[i], i, folder));
            P2P_TRY(check_step(steps, i));
        }
        stories[s].conclude(steps);
    }
    return P2P_OK;
}
