#include "demo/demo_story.h"

#include "common/terminal.h"

#include <math.h>
#include <stdarg.h>
#include <stdio.h>

#define TASK "p2popt run --nodes 8 --data sample:grants --problem logistic:lambda=0.01 --dtype f32"
#define TO_THE_OPTIMUM " --rounds 2000 --tolerance 1e-8 --topology ring"
#define UNDER_ATTACK " --rounds 200 --byzantine sign-flip@3"
#define SLOW_LINK "--transport sim:latency=20ms,bandwidth=1mbit"

enum { UNCOMPRESSED, COLD, DYNA_COLD, ACOLD, TREE, KILLED, ATTACKED, DEFENDED };
enum { INDENT = 3, TEXT_SIZE = 600 };

/* Returns 1 if the step shows what its text promises. `steps` has the results up to this one. */
typedef bool step_check(const demo_step *steps, const demo_run *run);
static step_check reaches, saves_bytes, beats_cold, beats_acold, rejoins, is_harmed, is_protected;

static const struct {
    const char *name, *text, *options;
    int simulated;
    step_check *check;
} story[DEMO_STEPS] = {
    [UNCOMPRESSED] = { "opapc",
                       "Without compression. OPAPC is a published gossip method with the optimal rate. It "
                       "sends 32 bits for each parameter.",
                       TO_THE_OPTIMUM " --method opapc", 1, reaches },
    [COLD] = { "cold", "COLD sends only the change of its vector, with 4 bits. It finds the same optimum.",
               TO_THE_OPTIMUM " --method cold", 1, saves_bytes },
    [DYNA_COLD] = { "dyna-cold", "Dyna-COLD needs only 1 bit for each parameter, but more rounds.",
                    TO_THE_OPTIMUM " --method dyna-cold", 1, saves_bytes },
    [ACOLD] = { "acold", "acold is COLD with momentum. It needs fewer bytes and rounds than COLD.",
                TO_THE_OPTIMUM " --method acold", 1, beats_cold },
    [TREE] = { "tree-lbfgs", "If the sites trust one of them to compute the steps, a spanning tree needs even less.",
               TO_THE_OPTIMUM " --method tree-lbfgs", 1, beats_acold },
    [KILLED] = { "node-killed",
                 "A node fails. Node 3 gets SIGKILL after round 50. The others continue, and a new process rejoins.",
                 TO_THE_OPTIMUM " --method acold --kill 3:50 --return-timeout 60 --report-every 1", 0, rejoins },
    [ATTACKED] = { "attacked", "A node attacks. Node 3 sends the opposite of its vector, and the others trust it.",
                   UNDER_ATTACK " --topology complete --method acold", 0, is_harmed },
    [DEFENDED] = { "defended", "The same attack meets a swarm that tolerates one Byzantine node.",
                   UNDER_ATTACK " --tolerate 1", 0, is_protected },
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
saves_bytes(const demo_step *steps, const demo_run *run)
{
    return run->reached && run->bytes < steps[UNCOMPRESSED].processes.bytes;
}

static bool
beats_cold(const demo_step *steps, const demo_run *run)
{
    const demo_run *cold = &steps[COLD].processes;

    return saves_bytes(steps, run) && run->bytes < cold->bytes && run->rounds < cold->rounds;
}

static bool
beats_acold(const demo_step *steps, const demo_run *run)
{
    const demo_run *acold = &steps[ACOLD].processes;

    return run->reached && run->bytes < acold->bytes && run->rounds < acold->rounds;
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
    const bool is_good = run->suboptimality < 0.05 && run->accuracy > steps[UNCOMPRESSED].processes.accuracy - 0.05;

    return is_good && run->loss_ratio < 1;
}

static p2p_status
check_step(const demo_step *steps, size_t i)
{
    const demo_run *run = &steps[i].processes, *simulated = &steps[i].simulated;
    const char *error = run->error[0] != '\0' ? run->error : simulated->error;

    if (error[0] != '\0')
        return p2p_fail(P2P_EREFUSED, "step %zu has failed: %s", i + 1, error);
    if (!story[i].check(steps, run))
        return p2p_fail(P2P_EREFUSED, "step %zu: the result contradicts the text: please report this", i + 1);
    if (story[i].simulated && simulated->rounds != run->rounds)
        return p2p_fail(P2P_EREFUSED, "step %zu: the simulation has %.0f rounds: expected the %.0f of the processes",
                        i + 1, simulated->rounds, run->rounds);
    return P2P_OK;
}

/* ---- steps */

static void
print_result(const demo_run *run)
{
    if (!isnan(run->absent_until))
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

/* The page gets the simulated run if there is one, because it has the seconds of the table. */
static p2p_status
run_step(demo_step *step, size_t i, const char *folder)
{
    demo_run runs[DEMO_RUNS_AT_ONCE] = { 0 }, *shown = &runs[story[i].simulated];
    p2p_status st;

    snprintf(runs[0].line, DEMO_LINE_SIZE, TASK "%s", story[i].options);
    if (story[i].simulated)
        snprintf(runs[1].line, DEMO_LINE_SIZE, TASK "%s " SLOW_LINK, story[i].options);
    if (folder != NULL &&
        (size_t)snprintf(shown->folder, sizeof shown->folder, "%s/%s", folder, story[i].name) >= sizeof shown->folder)
        return p2p_fail(P2P_EINVAL, "%s: the path is too long", folder);
    printf("\n%s%zu.%s", terminal_colour(stdout, STYLE_HEADING), i + 1, terminal_colour(stdout, STYLE_PLAIN));
    terminal_wrap(stdout, 2, INDENT, story[i].text);
    terminal_command(stdout, INDENT, runs[0].line);
    fflush(stdout);
    st = demo_run_all(runs, story[i].simulated ? 2 : 1);
    *step = (demo_step){ story[i].name, story[i].simulated ? step->simulated.folder : step->processes.folder, runs[0],
                         runs[1] };
    return st;
}

/* ---- the table */

/* The bytes of a killed process are lost with it, and a run under attack has no common goal. */
static void
print_row(const demo_step *step, int compared)
{
    const demo_run *run = &step->processes;

    printf("%-12s %9.2e %7.1f %% %7.0f %10s %14s\n", step->name, run->suboptimality, 100 * run->accuracy, run->rounds,
           p2p_quantity_format(P2P_SIZE, compared ? run->bytes : NAN).s,
           p2p_quantity_format(P2P_TIME, compared ? step->simulated.simulated_seconds : NAN).s);
}

static void
print_table(const demo_step *steps)
{
    const demo_step *plain = &steps[UNCOMPRESSED], *best = &steps[ACOLD];

    printf("\n%s%-12s %9s %9s %7s %10s %14s%s\n", terminal_colour(stdout, STYLE_HEADING), "", "f - f*", "accuracy",
           "rounds", "sent", "on slow links", terminal_colour(stdout, STYLE_PLAIN));
    for (size_t i = 0; i < DEMO_STEPS; i++)
        print_row(&steps[i], story[i].simulated);
    putchar('\n');
    print_text(0, "acold sends %.1f times fewer bytes than opapc, and needs %.0f %% of its time.",
               plain->processes.bytes / best->processes.bytes,
               100 * best->simulated.simulated_seconds / plain->simulated.simulated_seconds);
    print_text(
        0, "The last column is simulated, for links of 1 Mbit/s and 20 ms and without computing time. To repeat it, "
           "add " SLOW_LINK ". All other figures are measured. \"sent\" counts the bytes of one node to all its "
           "neighbours.");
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
        print_result(&steps[i].processes);
    }
    print_table(steps);
    return P2P_OK;
}
