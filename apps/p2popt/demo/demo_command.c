/* p2popt demo: runs that show the effects of compression, of a failure and of an attack. */
#include "commands.h"
#include "common/signals.h"
#include "common/temporary_folder.h"
#include "common/terminal.h"
#include "demo/demo_story.h"
#include "plot/runs_page.h"

#include <stdio.h>

enum { OPTION_OUTPUT = 256, OPTION_WEB };

static const command_option options[] = {
    OPTION_GROUP(GROUP_COMMON),
    WEB_OPTION(OPTION_WEB),
    { "output", OPTION_OUTPUT, "DIR", "keep the results of each run in DIR, for p2popt plot" },
    FORCE_OPTION,
    { NULL, 0, NULL, NULL },
};

static void
print_next_steps(void)
{
    printf("\n%sAll runs gave the expected results.%s\n", terminal_colour(stdout, STYLE_GOOD),
           terminal_colour(stdout, STYLE_PLAIN));
    puts("Install p2popt from its source tree:  tools/setup install\n"
         "View these runs in a browser:         p2popt demo --web\n"
         "Fit a model to your own data:         p2popt run FILE.csv --label COLUMN\n"
         "Learn how it works:                   man p2popt-tutorial");
}

static p2p_status
serve(web_page *page, const demo_step *steps)
{
    const char *folders[DEMO_STEPS], *names[DEMO_STEPS];

    for (size_t i = 0; i < DEMO_STEPS; i++) {
        folders[i] = steps[i].folder;
        names[i] = steps[i].name;
    }
    puts("\nThe web page shows simulated time for the three runs of part 1.");
    fflush(stdout);
    return runs_page_serve(
        page, (run_list){ .paths = folders, .count = DEMO_STEPS, .labels = names, .label_count = DEMO_STEPS });
}

static int
run(int argc, char **argv)
{
    static demo_step steps[DEMO_STEPS];
    temporary_folder temporary = { "" };
    const char *folder = NULL;
    web_page page = { 0 };
    p2p_status st = P2P_OK;
    int opt;

    while ((opt = command_next_option(&demo_command, argc, argv)) != -1)
        if (opt == OPTION_WEB)
            web_page_take(&page, &demo_command, argc, argv);
        else
            folder = optarg;
    command_no_operands(&demo_command, argc, argv);
    signals_watch();
    if (folder == NULL && page.wanted) {
        st = temporary_folder_make(&temporary, "demo");
        if (st == P2P_OK)
            folder = temporary.path;
    }
    if (st == P2P_OK)
        st = demo_story_run(steps, folder);
    if (st == P2P_OK)
        print_next_steps();
    if (st == P2P_OK && page.wanted)
        st = serve(&page, steps);
    temporary_folder_remove(&temporary);
    if (st != P2P_OK)
        return command_failure(&demo_command, st);
    return command_flush(&demo_command);
}

const command demo_command = {
    .name = "demo",
    .summary = "Demonstrate compression, crash recovery and a Byzantine attack",
    .usage = "[OPTION]...",
    .options = options,
    .run = run,
    .examples = { { "Run the demo in the terminal (about a minute)", "p2popt demo" },
                  { "Also show the convergence curves in a browser", "p2popt demo --web" } },
};
