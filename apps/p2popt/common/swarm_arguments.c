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

enum { FIRST_KEY = 2000, MAX_ROWS = 160, MAX_KEYS = 48, KEY_SIZE = 32, HELP_SIZE = 320 };

/* Texts of the joined table: names without their aliases, and "meaning [default]". */
static char names[MAX_KEYS][KEY_SIZE], helps[MAX_KEYS][HELP_SIZE];
static unsigned char given[MAX_KEYS];

static const char *const headings[P2P_KEYS_UNLISTED] = {
    [P2P_KEYS_COMMON] = GROUP_COMMON,       [P2P_KEYS_DATA] = GROUP_DATA,       [P2P_KEYS_METHOD] = GROUP_METHOD,
    [P2P_KEYS_MESSAGES] = GROUP_MESSAGES,   [P2P_KEYS_NETWORK] = GROUP_NETWORK, [P2P_KEYS_FAILURES] = GROUP_FAILURES,
    [P2P_KEYS_BYZANTINE] = GROUP_BYZANTINE, [P2P_KEYS_OUTPUT] = GROUP_OUTPUT,
};

/* Option rows that are not generated from the settings. */
static const command_option further_rows[] = {
    OPTION_GROUP(GROUP_METHOD),
    PLUGIN_OPTION,
    OPTION_GROUP(GROUP_OUTPUT),
    SWARM_KEY("report-every", NULL,
              "rounds between progress reports; 0 reports only the last round [1% of the rounds, at most 100]"),
    { NULL, 0, NULL, NULL }
};

static const char *
argument_of(const p2p_option *key)
{
    static const char *const by_type[] = {
        [P2P_OPT_INT] = "N",       [P2P_OPT_REAL] = "X",    [P2P_OPT_COUNT] = "COUNT",
        [P2P_OPT_BOOL] = "yes|no", [P2P_OPT_TEXT] = "TEXT", [P2P_OPT_STEP] = "X",
        [P2P_OPT_TIME] = "TIME",   [P2P_OPT_SIZE] = "SIZE", [P2P_OPT_RATE] = "RATE",
    };

    return key->type == P2P_OPT_CHOICE ? key->min : by_type[key->type];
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

    if (row.code != OPTION_SWARM_KEY && row.code != OPTION_CHOSEN_KEY)
        return row;
    for (; strcmp(names[i], row.name) != 0; i++)
        assert(names[i][0] != '\0');
    if (row.code == OPTION_CHOSEN_KEY)
        row.help = with_change(helps[i], row.help);
    return (command_option){ .name = row.name,
                             .code = FIRST_KEY + i,
                             .argument = row.argument != NULL ? row.argument : argument_of(&p2p_swarm_options()[i]),
                             .help = row.help != NULL ? row.help : helps[i] };
}

/* A swarm stores yes as 1, and a time in seconds. */
static void
describe_key(char help[HELP_SIZE], const p2p_option *key, const char *value)
{
    const p2p_quantity_text time = p2p_quantity_format(P2P_TIME, strtod(value, NULL));
    const bool is_auto = strcmp(value, "auto") == 0;

    if (key->type == P2P_OPT_TIME && !is_auto)
        value = time.s;
    if (key->type == P2P_OPT_BOOL && !is_auto)
        value = strcmp(value, "1") == 0 ? "yes" : "no";
    snprintf(help, HELP_SIZE, value[0] != '\0' ? "%s [%s]" : "%s", key->help, value);
}

static void
describe_keys(const p2p_swarm *defaults)
{
    const p2p_option *key = p2p_swarm_options();

    for (size_t i = 0; key[i].key != NULL; i++) {
        assert(i + 1 < MAX_KEYS);
        snprintf(names[i], KEY_SIZE, "%.*s", (int)strcspn(key[i].key, "|"), key[i].key);
        describe_key(helps[i], &key[i], p2p_swarm_get(defaults, names[i]));
    }
}

/* The headings come first, because the help prints the groups in the order of their first rows. */
command
swarm_arguments_join(const command *own, const p2p_swarm *defaults)
{
    static command_option joined[MAX_ROWS];
    command self = *own;
    size_t n = 0;

    describe_keys(defaults);
    for (p2p_key_group group = 0; group < P2P_KEYS_UNLISTED; group++)
        joined[n++] = (command_option)OPTION_GROUP(headings[group]);
    for (const command_option *row = own->options; row->name != NULL; row++)
        joined[n++] = completed(*row);
    for (const command_option *row = further_rows; row->name != NULL; row++)
        if (command_row_is_group(row) || !has_row(own->options, row->name))
            joined[n++] = completed(*row);
    for (p2p_key_group group = 0; group < P2P_KEYS_UNLISTED; group++) {
        joined[n++] = (command_option)OPTION_GROUP(headings[group]);
        for (size_t i = 0; names[i][0] != '\0'; i++)
            if (p2p_swarm_key_usage(i).group == group && !has_row(joined, names[i]) &&
                option_successor(own->name, names[i]) == NULL)
                joined[n++] = completed((command_option)SWARM_KEY(names[i], p2p_swarm_key_usage(i).argument, NULL));
    }
    assert(n < MAX_ROWS);
    self.options = joined;
    return self;
}

bool
swarm_arguments_is_key(int opt)
{
    return opt >= FIRST_KEY && opt < FIRST_KEY + MAX_KEYS;
}

const char *
swarm_arguments_key(int opt)
{
    return names[opt - FIRST_KEY];
}

void
swarm_arguments_take(const command *self, p2p_swarm *swarm, int opt, const char *argument)
{
    const char *name = swarm_arguments_key(opt), *shown = strlen(argument) < P2P_TEXT_MAX ? argument : "...";

    if (strcmp(name, "rounds") == 0 && strcmp(argument, "unlimited") == 0 && !has_row(self->options, "max-nodes"))
        exit(command_usage_error(
            self,
            "--rounds unlimited: expected a number or auto; continuous mode is set up with p2popt init or invite"));
    if (p2p_swarm_set(swarm, name, argument) != P2P_OK)
        exit(command_usage_error(self, "--%s %s: %s", name, shown, p2p_last_error()));
    given[opt - FIRST_KEY] = strcmp(argument, "auto") != 0;
}

uint32_t
swarm_arguments_rounds(const p2p_swarm *swarm)
{
    const char *rounds = p2p_swarm_get(swarm, "rounds");

    return strcmp(rounds, "auto") != 0 ? (uint32_t)strtoul(rounds, NULL, 10) : 1000;
}

bool
swarm_arguments_given(const char *key)
{
    for (size_t i = 0; i < MAX_KEYS; i++)
        if (strcmp(names[i], key) == 0)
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
    static const char *list[MAX_KEYS + 2];
    size_t n = 0;

    for (size_t i = 0; i < MAX_KEYS; i++)
        if (given[i])
            list[n++] = names[i];
    list[n] = further;
    list[n + 1] = NULL;
    return list;
}
