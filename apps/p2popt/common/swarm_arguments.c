/*
 * Exposes every swarm setting as an option (--method, --compressor, ...) of the commands that create a configuration.
 */
#include "common/swarm_arguments.h"

#include "common/option_names.h"
#include "common/plugin_arguments.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { FIRST_SETTING = 2000, MAX_ROWS = 160, SETTINGS_MAX = 48, NAME_SIZE = 32, HELP_SIZE = 320 };

/* Texts of the joined table: names without their aliases, and "meaning [default]". */
static char names[SETTINGS_MAX][NAME_SIZE], helps[SETTINGS_MAX][HELP_SIZE];
static unsigned char given[SETTINGS_MAX];

static const char *const headings[P2P_SETTINGS_UNLISTED] = {
    [P2P_SETTINGS_COMMON] = GROUP_COMMON,       [P2P_SETTINGS_DATA] = GROUP_DATA,
    [P2P_SETTINGS_METHOD] = GROUP_METHOD,       [P2P_SETTINGS_MESSAGES] = GROUP_MESSAGES,
    [P2P_SETTINGS_NETWORK] = GROUP_NETWORK,     [P2P_SETTINGS_FAILURES] = GROUP_FAILURES,
    [P2P_SETTINGS_BYZANTINE] = GROUP_BYZANTINE, [P2P_SETTINGS_OUTPUT] = GROUP_OUTPUT,
};

/* Option rows that are not generated from the settings. */
static const command_option further_rows[] = {
    OPTION_GROUP(GROUP_METHOD),
    PLUGIN_OPTION,
    OPTION_GROUP(GROUP_OUTPUT),
    SWARM_SETTING("report-every", NULL,
                  "rounds between progress reports; 0 reports only the last round [1% of the rounds, at most 100]"),
    { NULL, 0, NULL, NULL }
};

static const char *
argument_of(const p2p_option *setting)
{
    static const char *const by_type[] = {
        [P2P_OPT_INT] = "N",       [P2P_OPT_REAL] = "X",    [P2P_OPT_COUNT] = "COUNT",
        [P2P_OPT_BOOL] = "yes|no", [P2P_OPT_TEXT] = "TEXT", [P2P_OPT_STEP] = "X",
        [P2P_OPT_TIME] = "TIME",   [P2P_OPT_SIZE] = "SIZE", [P2P_OPT_RATE] = "RATE",
    };

    return setting->type == P2P_OPT_CHOICE ? setting->min : by_type[setting->type];
}

static bool
has_row(const command_option *table, const char *name)
{
    while (table->name != NULL && strcmp(table->name, name) != 0)
        table++;
    return table->name != NULL;
}

/* Turn "meaning [default]" into "meaning [default; --method auto CHANGE]". */
static const char *
with_change(char help[HELP_SIZE], const char *change)
{
    const size_t bracket = strlen(help) - 1;

    assert(help[bracket] == ']');
    snprintf(help + bracket, HELP_SIZE - bracket, "; --method auto %s]", change);
    return help;
}

/* Fill in the code, the argument and the help for a setting. Other rows stay as they are. */
static command_option
completed(command_option row)
{
    int i = 0;

    if (row.code != OPTION_SWARM_SETTING && row.code != OPTION_CHOSEN_SETTING)
        return row;
    for (; strcmp(names[i], row.name) != 0; i++)
        assert(names[i][0] != '\0');
    if (row.code == OPTION_CHOSEN_SETTING)
        row.help = with_change(helps[i], row.help);
    return (command_option){ .name = row.name,
                             .code = FIRST_SETTING + i,
                             .argument = row.argument != NULL ? row.argument : argument_of(&p2p_swarm_options()[i]),
                             .help = row.help != NULL ? row.help : helps[i] };
}

/* A swarm stores yes as 1, and a time in seconds. */
static void
describe_setting(char help[HELP_SIZE], const p2p_option *setting, const char *value)
{
    const p2p_quantity_text time = p2p_quantity_format(P2P_TIME, strtod(value, NULL));
    const bool is_auto = strcmp(value, "auto") == 0;

    if (setting->type == P2P_OPT_TIME && !is_auto)
        value = time.s;
    if (setting->type == P2P_OPT_BOOL && !is_auto)
        value = strcmp(value, "1") == 0 ? "yes" : "no";
    snprintf(help, HELP_SIZE, value[0] != '\0' ? "%s [%s]" : "%s", setting->help, value);
}

static void
describe_settings(const p2p_swarm *defaults)
{
    const p2p_option *setting = p2p_swarm_options();

    for (size_t i = 0; setting[i].key != NULL; i++) {
        assert(i + 1 < SETTINGS_MAX);
        snprintf(names[i], NAME_SIZE, "%.*s", (int)strcspn(setting[i].key, "|"), setting[i].key);
        describe_setting(helps[i], &setting[i], p2p_swarm_get(defaults, names[i]));
    }
}

/* Next to --site-name, users would take the swarm's --name for that of their site. */
static bool
is_ambiguous(const command *own, const char *setting)
{
    return strcmp(setting, "name") == 0 && has_row(own->options, "site-name");
}

/* The headings come first, because the help prints the groups in the order of their first rows. */
command
swarm_arguments_join(const command *own, const p2p_swarm *defaults)
{
    static command_option joined[MAX_ROWS];
    command self = *own;
    size_t n = 0;

    describe_settings(defaults);
    for (p2p_setting_group group = 0; group < P2P_SETTINGS_UNLISTED; group++)
        joined[n++] = (command_option)OPTION_GROUP(headings[group]);
    for (const command_option *row = own->options; row->name != NULL; row++)
        joined[n++] = completed(*row);
    for (const command_option *row = further_rows; row->name != NULL; row++)
        if (command_row_is_group(row) || !has_row(own->options, row->name))
            joined[n++] = completed(*row);
    for (p2p_setting_group group = 0; group < P2P_SETTINGS_UNLISTED; group++) {
        joined[n++] = (command_option)OPTION_GROUP(headings[group]);
        for (size_t i = 0; names[i][0] != '\0'; i++)
            if (p2p_swarm_setting_usage(i).group == group && !has_row(joined, names[i]) &&
                !is_ambiguous(own, names[i]))
                joined[n++] =
                    completed((command_option)SWARM_SETTING(names[i], p2p_swarm_setting_usage(i).argument, NULL));
    }
    assert(n < MAX_ROWS);
    self.options = joined;
    return self;
}

bool
swarm_arguments_is_setting(int opt)
{
    return opt >= FIRST_SETTING && opt < FIRST_SETTING + SETTINGS_MAX;
}

const char *
swarm_arguments_setting(int opt)
{
    return names[opt - FIRST_SETTING];
}

void
swarm_arguments_take(const command *self, p2p_swarm *swarm, int opt, const char *argument)
{
    const char *name = swarm_arguments_setting(opt), *shown = strlen(argument) < P2P_TEXT_MAX ? argument : "...";

    if (strcmp(name, "rounds") == 0 && strcmp(argument, "unlimited") == 0 && !has_row(self->options, "max-nodes"))
        exit(command_usage_error(
            self,
            "--rounds unlimited: expected a number or auto; continuous mode is set up with p2popt init or invite"));
    if (p2p_swarm_set(swarm, name, argument) != P2P_OK)
        exit(command_usage_error(self, "--%s %s: %s", name, shown, p2p_last_error()));
    given[opt - FIRST_SETTING] = strcmp(argument, "auto") != 0;
}

uint32_t
swarm_arguments_rounds(const p2p_swarm *swarm)
{
    const char *rounds = p2p_swarm_get(swarm, "rounds");

    return strcmp(rounds, "auto") != 0 ? (uint32_t)strtoul(rounds, NULL, 10) : 1000;
}

bool
swarm_arguments_given(const char *setting)
{
    for (size_t i = 0; i < SETTINGS_MAX; i++)
        if (strcmp(names[i], setting) == 0)
            return given[i];
    return false;
}

/* The nodes only warn of this, because they cannot tell a given compressor from a default or a choice of auto. */
void
swarm_arguments_check(const command *self, const p2p_swarm *swarm)
{
    const char *granularity = p2p_swarm_get(swarm, "granularity");

    if (swarm_arguments_given("granularity") && strcmp(granularity, "model") != 0 &&
        swarm_arguments_given("compressor") && !(p2p_swarm_spec(swarm, "compressor")->traits & P2P_SPEC_COMPRESSES))
        exit(command_usage_error(
            self, "granularity=%s has no effect with compressor=identity: expected another compressor", granularity));
}

const char *const *
swarm_arguments_all_given(const char *further)
{
    static const char *list[SETTINGS_MAX + 2];
    size_t n = 0;

    for (size_t i = 0; i < SETTINGS_MAX; i++)
        if (given[i])
            list[n++] = names[i];
    list[n] = further;
    list[n + 1] = NULL;
    return list;
}
