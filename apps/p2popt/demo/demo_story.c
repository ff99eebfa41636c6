#include "demo/demo_story.h"

#include "common/terminal.h"

#include <math.h>
#include <stdarg.h>
#include <stdio.h>

#define GRANTS "p2popt run --nodes 8 --data sample:grants --problem logistic:lambda=0.01 --dtype f32"
#define TO_THE_OPTIMUM GRANTS " --rounds 2000 --tolerance 1e-8 --topology ring"
#define UNDER_ATTACK GRANTS " --rounds 200 --tolerance 0 --byzantine sign-flip@3"
#define SLOW_LINK "--transport sim:latency=20ms,bandwidth=1mbit"
/* The table is smaller, because one process simulates all nodes. */
#define WITH_CHURN "p2popt run --nodes 32 --data sample:spam --problem logistic:lambda=0.001 " SLOW_LINK ",churn=100"

enum { ACOLD, UNCOMPRESSED, TREE, KILLED, CHURN_ACOLD, CHURN_UNCOMPRESSED, CHURN_TREE, ATTACKED, DEFENDED };
enum { INDENT = 3, TEXT_SIZE = 600 };

typedef enum {
    ON_PROCESSES,
    ON_BOTH, /* the simulator repeats the run of the processes on slow links */
    ON_SIMULATOR
} step_place;

/* Returns true if the step shows what its text promises. `steps` has the results up to this one. */
typedef bool step_check(const demo_step *steps, const demo_run *run);
static step_check reaches, sends_more, sends_less, rejoins, is_slower_in_churn, is_harmed, is_protected;

static const struct {
    const char *name, *fault, *method, *text, *command;
    step_place place;
    step_check *check;
} story[DEMO_STEPS] = {
    [ACOLD] = { "acold", "none", "acold",
                "Is it exact? The default method acold is COLD with momentum. A node sends only the change of its "
                "vector, with 4 bits for each parameter.",
                TO_THE_OPTIMUM, ON_BOTH, reaches },
    [UNCOMPRESSED] = { "opapc", "none", "opapc",
                       "What does compression save? OPAPC is a published gossip method with the optimal rate. It "
                       "sends 32 bits for each parameter.",
                       TO_THE_OPTIMUM " --method opapc", ON_BOTH, sends_more },
    [TREE] = { "tree-lbfgs", "none", "tree-lbfgs",
               "If the links are stable and one site computes the steps, a spanning tree sends less than gossip.",
               TO_THE_OPTIMUM " --method tree-lbfgs", ON_BOTH, sends_less },
    [KILLED] = { "node-killed", "kill", "acold",
                 "What happens under faults? Node 3 gets SIGKILL after round 50. The others continue, and a new "
                 "process rejoins.",
                 TO_THE_OPTIMUM " --kill 3:50 --return-timeout 60 --report-every 1", ON_PROCESSES, rejoins },
    [CHURN_ACOLD] = { "churn-acold", "churn", "acold",
                      "Now 32 simulated nodes fit a spam filter under steady churn. About once a second, for 100 "
                      "seconds, a node crashes or freezes, or the network splits.",
                      WITH_CHURN, ON_SIMULATOR, reaches },
    [CHURN_UNCOMPRESSED] = { "churn-opapc", "churn", "opapc", "Uncompressed gossip meets the same faults.",
                             WITH_CHURN " --method opapc", ON_SIMULATOR, reaches },
    [CHURN_TREE] = { "churn-tree-lbfgs", "churn", "tree-lbfgs",
                     "The tree needs all sites at the same time. It finishes within the first few faults, or waits "
                     "for the last one.",
                     WITH_CHURN " --method tree-lbfgs", ON_SIMULATOR, is_slower_in_churn },
    [ATTACKED] = { "attacked", "attack", "acold",
                   "Node 3 of the eight sites attacks. It sends the opposite of its vector, and the others trust it.",
                   UNDER_ATTACK " --topology complete", ON_PROCESSES, is_harmed },
    [DEFENDED] = { "defended", "attack", "byz-ef21",
                   "The same attack meets a swarm that tolerates one Byzantine node.",
                   UNDER_ATTACK " --max-byzantine 1", ON_PROCESSES, is_protected },
};

static void P2P_PRINTF(2, 3) print_text(int indent, const char *format, ...)
{
    char text[TEXT_SIZE];
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    terminal_wrap(stdout, 0, indent, text);
}

/* ---- checks */

static bool
reaches(const demo_step *steps, const demo_run *run)
{
    (void)steps;
    return run->reached;
}

static bool
sends_more(const demo_step *steps, const demo_run *run)
{
    return run->reached && run->bytes > steps[ACOLD].run.bytes;
}

static bool
sends_less(const demo_step *steps, const demo_run *run)
{
    return run->reached && run->bytes < steps[ACOLD].run.bytes;
}

static bool
is_slower_in_churn(const demo_step *steps, const demo_run *run)
{
    return run->reached && run->simulated_seconds > steps[CHURN_ACOLD].run.simulated_seconds;
}

static bool
rejoins(const demo_step *steps, const demo_run *run)
{
    (void)steps;
    return run->reached && run->absent_until >= run->absent_from;
}

/* The model 0 has f - f* = 0.175. Its accuracy is no measure, because rounding errors decide it. */
static bool
is_harmed(const demo_step *steps, const demo_run *run)
{
    (void)steps;
    return run->suboptimality > 0.1;
}

static bool
is_protected(const demo_step *steps, const demo_run *run)
{
    const bool is_good = run->suboptimality < 0.05 && run->accuracy > steps[ACOLD].run.accuracy - 0.05;

    return is_good && run->loss_ratio < 1;
}

static p2p_status
check_step(const demo_step *steps, size_t i)
{
    const demo_run *run = &steps[i].run, *repeated = &steps[i].repeated;
    const char *error = run->error[0] != '\0' ? run->error : repeated->error;

    if (error[0] != '\0')
        return p2p_fail(P2P_EREFUSED, "step %zu has failed: %s", i + 1, error);
    if (!story[i].check(steps, run))
        return p2p_fail(P2P_EREFUSED, "step %zu: the result contradicts the text: please report this", i + 1);
    if (story[i].place == ON_BOTH && repeated->rounds != run->rounds)
        return p2p_fail(P2P_EREFUSED, "step %zu: the simulation has %.0f rounds: expected the %.0f of the processes",
                        i + 1, repeated->rounds, run->rounds);
    return P2P_OK;
}

/* ---- steps */

static void
print_result(const demo_run *run, step_place place)
{
    if (place == ON_PROCESSES && !isnan(run->absent_until))
        print_text(INDENT, "The node was absent from round %.0f to round %.0f.", run->absent_from, run->absent_until);
    if (run->reached)
        print_text(INDENT, "Optimum reached after %.0f rounds, f - f* = %.3g.", run->rounds, run->suboptimality);
    else
        print_text(INDENT, "The model classifies %.1f %% of the rows, f - f* = %.3g.", 100 * run->accuracy,
                   run->suboptimality);
    if (!isnan(run->loss_ratio))
        print_text(
            INDENT,
            "The sites then test their losses, without knowing the attacker: whichever site lies, the loss of the "
            "others is at most %.2f times that of a constant prediction.",
            ceil(100 * run->loss_ratio) / 100);
}

/*
 * The page gets the repeated run if there is one, because it has the seconds of the table. It gets no run with churn,
 * whose problem is another one.
 */
static p2p_status
run_step(demo_step *step, size_t i, const char *folder)
{
    const bool repeats = story[i].place == ON_BOTH;
    demo_run runs[DEMO_RUNS_AT_ONCE] = { 0 }, *shown = &runs[repeats];
    p2p_status st;

    snprintf(runs[0].line, DEMO_LINE_SIZE, "%s", story[i].command);
    if (repeats)
        snprintf(runs[1].line, DEMO_LINE_SIZE, "%s " SLOW_LINK, story[i].command);
    if (folder != NULL && story[i].place != ON_SIMULATOR &&
        (size_t)snprintf(shown->folder, sizeof shown->folder, "%s/%s", folder, story[i].name) >= sizeof shown->folder)
        return p2p_fail(P2P_EINVAL, "%s: the path is too long", folder);
    printf("\n%s%zu.%s", terminal_colour(stdout, STYLE_HEADING), i + 1, terminal_colour(stdout, STYLE_PLAIN));
    terminal_wrap(stdout, 2, INDENT, story[i].text);
    terminal_command(stdout, INDENT, runs[0].line);
    fflush(stdout);
    st = demo_run_all(runs, repeats ? 2 : 1);
    *step = (demo_step){ story[i].name, repeats ? step->repeated.folder : step->run.folder, runs[0], runs[1] };
    return st;
}

/* ---- the table */

static double
seconds_of(const demo_step *steps, size_t i)
{
    return story[i].place == ON_BOTH ? steps[i].repeated.simulated_seconds : steps[i].run.simulated_seconds;
}

/* The bytes of a killed process are lost with it, and a run under attack has no common goal. */
static void
print_row(const demo_step *steps, size_t i)
{
    const demo_run *run = &steps[i].run;
    const bool is_compared = story[i].place != ON_PROCESSES;

    printf("%-7s %-10s %9.2e %7.0f %9s %14s\n", story[i].fault, story[i].method, run->suboptimality, run->rounds,
           p2p_quantity_format(P2P_SIZE, is_compared ? run->bytes : NAN).s,
           p2p_quantity_format(P2P_TIME, is_compared ? seconds_of(steps, i) : NAN).s);
}

static void
print_table(const demo_step *steps)
{
    printf("\n%s%-7s %-10s %9s %7s %9s %14s%s\n", terminal_colour(stdout, STYLE_HEADING), "fault", "method", "f - f*",
           "rounds", "sent", "on slow links", terminal_colour(stdout, STYLE_PLAIN));
    for (size_t i = 0; i < DEMO_STEPS; i++)
        print_row(steps, i);
    putchar('\n');
    print_text(0,
               "Without faults, acold sends %.1f times fewer bytes than opapc, and %.1f times as many as the tree. "
               "With churn, it needs %.0f %% of the time of the tree.",
               steps[UNCOMPRESSED].run.bytes / steps[ACOLD].run.bytes, steps[ACOLD].run.bytes / steps[TREE].run.bytes,
               100 * seconds_of(steps, CHURN_ACOLD) / seconds_of(steps, CHURN_TREE));
    print_text(0,
               "The last column is simulated, for links of 1 Mbit/s and 20 ms and without computing time. To repeat "
               "it, add " SLOW_LINK ". The rows with churn are simulated too, and vary much with --seed. All other "
               "figures are measured. \"sent\" counts the bytes of one node to all its neighbours.");
}

p2p_status
demo_story_run(demo_step *steps, const char *folder)
{
    print_text(
        0, "Eight sites have 8708 applications for research grants. Together they fit a model with 1845 parameters "
           "that predicts the decision. There is no server. Each site is a process on this machine, uses only its "
           "own rows, and talks only to its neighbours, over encrypted TCP. f - f* is the distance of the loss from "
           "its minimum.");
    for (size_t i = 0; i < DEMO_STEPS; i++) {
        P2P_TRY(run_step(&steps[i], i, folder));
        P2P_TRY(check_step(steps, i));
        print_result(&steps[i].run, story[i].place);
    }
    print_table(steps);
    return P2P_OK;
}
