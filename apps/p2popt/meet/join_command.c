/* p2popt join: joins a swarm using a ticket from p2popt invite. */
#include "commands.h"
#include "common/plugin_arguments.h"
#include "common/short_form.h"
#include "meet/site_meeting.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { TICKET_SIZE = 1024 };

static const command_option options[] = {
    OPTION_GROUP(GROUP_COMMON),
    PLUGIN_OPTION,
    MEETING_OPTIONS("accept the settings and the members without asking; this does not replace "
                    "--allow-disclosure",
                    "print one JSON object at the end, and nothing else, on standard output"),
    { NULL, 0, NULL, NULL },
};

/* A terminal gives one line. A file may have a ticket that a mail program has wrapped. */
static void
read_ticket(char ticket[TICKET_SIZE])
{
    size_t used = 0;
    ssize_t got;

    if (isatty(STDIN_FILENO)) {
        fputs("Ticket: ", stderr);
        fflush(stderr);
    }
    while ((got = read(STDIN_FILENO, ticket + used, TICKET_SIZE - 1 - used)) > 0 && !isatty(STDIN_FILENO))
        used += (size_t)got;
}

/* Other users of the machine can read a command line. */
static void
take_ticket(char ticket[TICKET_SIZE], char *word)
{
    snprintf(ticket, TICKET_SIZE, "%s", word);
    memset(word, 'x', strlen(word));
}

static int
join_with_ticket(site_meeting *site, int argc, char **argv)
{
    static short_form table;
    char ticket[TICKET_SIZE] = "";
    p2p_swarm *swarm = NULL;
    int from_stdin, status;

    if (optind == argc)
        return command_usage_error(&join_command,
                                   "the ticket is missing: expected a ticket printed by p2popt invite, or -");
    if ((from_stdin = strcmp(argv[optind], "-") == 0))
        read_ticket(ticket);
    else
        take_ticket(ticket, argv[optind]);
    site_meeting_identify(site, ticket);
    if (++optind < argc) {
        if (!site_meeting_is_restart(site, &table, argv[optind]))
            short_form_name_table(&join_command, &table, argv[optind]);
        optind++;
        site->meeting.data = table.path.s;
    }
    command_no_operands(&join_command, argc, argv);
    if (site->meeting.data == NULL)
        site_meeting_expect_no_node(site);
    site_meeting_begin(site, site->meeting.data != NULL ? table.output : "site", from_stdin);
    status = site_meeting_end(site, &swarm, site->resumes ? P2P_OK : p2p_swarm_join(&swarm, ticket, &site->meeting));
    sodium_memzero(ticket, sizeof ticket);
    return status;
}

static int
run(int argc, char **argv)
{
    static site_meeting site;
    int opt, status;

    site_meeting_init(&site, &join_command, argc, argv);
    while ((opt = command_next_option(&join_command, argc, argv)) != -1)
        site_meeting_take(&site, opt, argc, argv);
    site.review.asks = !site.yes;
    status = join_with_ticket(&site, argc, argv);
    if (status != EXIT_OK)
        return status;
    if (site.meeting.data == NULL)
        return site_meeting_print_use(&site);
    return site_meeting_run_node(&site);
}

const command join_command = {
    .name = "join",
    .summary = "Join a swarm with a ticket from p2popt invite",
    .usage = "TICKET|- [FILE] [OPTION]...",
    .options = options,
    .run = run,
    .examples = { { "Join with your local data, after reviewing the settings", "p2popt join \"$TICKET\" mine.csv" },
                  { "Read the ticket from a file and join without prompting",
                    "p2popt join - mine.csv --site-name bonn --yes --allow-disclosure <ticket.txt" } },
    .operands = "TICKET FILE",
};
