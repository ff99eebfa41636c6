/* p2popt-lab compare: tunes several methods with equal budgets, and tests the first one against the others. */
#include "common/json_output.h"
#include "common/output_file.h"
#include "common/signals.h"
#include "common/swarm_arguments.h"
#include "compare/compare_figure.h"
#include "compare/compare_report.h"
#include "lab_commands.h"

static p2p_status
write_files(const compare_study *study, const char *folder)
{
    p2p_save save = { 0 };
    p2p_status st = compare_save_tables(study, &save, folder);

    if (st == P2P_OK)
        st = compare_save_figures(study, &save, folder);
    if (st == P2P_ENOTSUP) {
        fprintf(stderr, "p2popt-lab compare: only the tables were written: %s\n", p2p_last_error());
        st = P2P_OK;
    }
    st = p2p_save_finish(&save, st);
    if (st == P2P_OK && !study->request->json)
        printf("results: %s\n", folder);
    return st;
}

static p2p_status
compare(compare_study *study, const compare_request *request)
{
    p2p_status st = request->output != NULL ? output_folder(request->output) : P2P_OK;

    signals_watch();
    P2P_TRY(st);
    P2P_TRY(compare_study_run(study, request));
    if (request->json)
        json_print(compare_json(study), JSON_INDENT(2));
    else
        st = compare_print(stdout, study);
    fflush(stdout);
    compare_print_notices(stderr, study);
    if (st != P2P_OK || request->output == NULL)
        return st;
    return write_files(study, request->output);
}

static int
run(int argc, char **argv)
{
    static compare_request request;
    static compare_study study;
    static p2p_swarm *swarm;
    p2p_status st = p2p_swarm_new(&swarm);

    if (st != P2P_OK)
        return command_failure(&compare_command, st);
    const command self = swarm_arguments_join(&compare_command, swarm);

    compare_request_read(&request, &self, swarm, argc, argv);
    p2p_swarm_destroy(&swarm);
    command_protect_in(&self, request.output, "result.json");
    command_protect_in(&self, request.output, "table.tex");
    command_protect_in(&self, request.output, "table.md");
    st = compare(&study, &request);
    compare_study_clear(&study);
    if (st != P2P_OK)
        return command_failure(&self, st);
    return command_flush(&self);
}

const command compare_command = {
    .name = "compare",
    .summary = "Tune methods with equal effort and test the first against the others",
    .usage = "[FILE --label COLUMN] [OPTION]... --method METHOD...",
    .options = compare_options,
    .run = run,
    .examples = { { "Compare the bits that two methods need",
                    "p2popt-lab compare -n 4 -r 100 -p quadratic --method cold -c qinf --method nids" },
                  { "Write the table and the figures of a paper",
                    "p2popt-lab compare -n 4 -r 100 -p quadratic --method nids --method gt -o paper" } },
    .operands = "FILE",
};
