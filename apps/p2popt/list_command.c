/* p2popt list: prints the registered methods, compressors and other components, and the swarm settings. */
#include "codec/compressor_class.h"
#include "commands.h"
#include "common/json_output.h"
#include "common/plugin_arguments.h"
#include "common/terminal.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { OPTION_LONG = 256, OPTION_JSON };
enum { CLASS_MAX = 256, HELP_COLUMN = 21, CLASS_COLUMN = 14, OPTION_COLUMN = 8 };

/* What can be listed: the families, and the swarm settings, which have options but no members. */
enum { LIST_SETTINGS = P2P_FAMILY_COUNT, LIST_COUNT };
static const char *const plurals[LIST_COUNT] = { "methods",     "compressors", "topologies", "mixings",  "problems",
                                                 "aggregators", "transports",  "attacks",    "channels", "settings" };
static const char *const type_names[] = {
    [P2P_OPT_INT] = "int",       [P2P_OPT_REAL] = "real", [P2P_OPT_COUNT] = "count", [P2P_OPT_BOOL] = "bool",
    [P2P_OPT_CHOICE] = "choice", [P2P_OPT_TEXT] = "text", [P2P_OPT_STEP] = "real",   [P2P_OPT_TIME] = "time",
    [P2P_OPT_SIZE] = "size",     [P2P_OPT_RATE] = "rate",
};

static bool
is_family(size_t family, const char *word)
{
    if (strcmp(word, plurals[family]) == 0)
        return true;
    return family != LIST_SETTINGS && strcmp(word, p2p_family_name((p2p_family)family)) == 0;
}

static int
key_length(const p2p_option *option)
{
    return (int)strcspn(option->key, "|");
}

/* "1 to 100%", "above 0, at most 1", "auto, fixed or gaps"; "" for no bound. */
static void
describe_range(const p2p_option *option, char *text, size_t cap)
{
    const char *min = option->min, *max = option->max;
    bool open_min = min != NULL && *min == '(';
    bool open_max = max != NULL && *max != '\0' && max[strlen(max) - 1] == ')';
    const char *lower = open_min ? "above" : "at least", *upper = open_max ? "below" : "at most";

    text[0] = '\0';
    if (option->type == P2P_OPT_CHOICE) {
        size_t i, used = (size_t)snprintf(text, cap, "%s", min);

        for (i = 0; i < used && i + 1 < cap; i++)
            text[i] = text[i] == '|' ? ' ' : text[i];
        return;
    }
    if (min != NULL && max != NULL && !open_min && !open_max)
        snprintf(text, cap, "%s to %s", min, max);
    else if (min != NULL && max != NULL)
        snprintf(text, cap, "%s %s, %s %.*s", lower, min + open_min, upper, (int)strlen(max) - open_max, max);
    else if (min != NULL)
        snprintf(text, cap, "%s %s", lower, min + open_min);
    else if (max != NULL)
        snprintf(text, cap, "%s %.*s", upper, (int)strlen(max) - open_max, max);
}

/* A file gets one line with tabs, which scripts can cut. */
static void
print_options(const p2p_option *option)
{
    for (; option != NULL && option->key != NULL; option++) {
        const char *value = option->value[0] == '\0' ? "empty" : option->value;
        char range[256];

        describe_range(option, range, sizeof range);
        printf("    %.*s=%s", key_length(option), option->key, type_names[option->type]);
        if (isatty(STDOUT_FILENO)) {
            putchar('\n');
            terminal_field(stdout, OPTION_COLUMN, "", "%s [default %s%s%s]", option->help, value,
                           range[0] ? "; " : "", range);
        } else
            printf("\tdefault %s%s%s\t%s\n", value, range[0] ? "; " : "", range, option->help);
    }
}

static bool
is_recommended(p2p_family family, const p2p_component_info *entry)
{
    const char *name;

    for (size_t i = 0; (name = p2p_family_recommended(family, i)) != NULL; i++)
        if (strcmp(name, entry->name) == 0)
            return true;
    return false;
}

static const p2p_component_info *
member_named(size_t family, const char *name)
{
    const p2p_component_info *entry;

    for (size_t i = 0; (entry = p2p_family_entry((p2p_family)family, i)) != NULL; i++)
        if (strcmp(entry->name, name) == 0)
            break;
    return entry;
}

/* The members of a family in the order of the output: the recommended ones come first. NULL after the last. */
static const p2p_component_info *
member_at(p2p_family family, size_t place)
{
    const p2p_component_info *entry;
    const char *name;

    for (size_t i = 0; (name = p2p_family_recommended(family, i)) != NULL; i++)
        if (place-- == 0)
            return member_named(family, name);
    for (size_t i = 0; (entry = p2p_family_entry(family, i)) != NULL; i++)
        if (!is_recommended(family, entry) && place-- == 0)
            break;
    return entry;
}

static void
print_compressor(const p2p_component_info *entry, const char *mark)
{
    char class[CLASS_MAX];

    compressor_class_of_entry(entry->name, class, sizeof class);
    if (isatty(STDOUT_FILENO))
        terminal_field(stdout, CLASS_COLUMN, entry->name, "%s%s [%s]", mark, entry->help, class);
    else
        terminal_field(stdout, CLASS_COLUMN, entry->name, "%-54s %s%s", class, mark, entry->help);
}

static const char *
mark_of(p2p_family family, const p2p_component_info *entry)
{
    const char *evidence = p2p_method_evidence(entry);

    if (is_recommended(family, entry))
        return "(recommended) ";
    if (evidence == NULL)
        return "";
    return strcmp(evidence, P2P_OWN_DESIGN) == 0 ? "(baseline) " : "(published) ";
}

static void
print_member(p2p_family family, const p2p_component_info *entry, bool full)
{
    const char *source = "    source:", *mark = mark_of(family, entry);
    const char *evidence = p2p_method_evidence(entry);

    if (family == P2P_FAMILY_COMPRESSOR)
        print_compressor(entry, mark);
    else if (evidence != NULL)
        terminal_field(stdout, HELP_COLUMN, entry->name, "%s%s [%s]", mark, entry->help, evidence);
    else
        terminal_field(stdout, HELP_COLUMN, entry->name, "%s%s", mark, entry->help);
    if (!full)
        return;
    if (entry->source != NULL)
        terminal_field(stdout, (int)strlen(source) + 1, source, "%s", entry->source);
    print_options(entry->options);
}

static void
print_settings(bool full)
{
    if (full) {
        print_options(p2p_swarm_options());
        return;
    }
    for (const p2p_option *option = p2p_swarm_options(); option->key != NULL; option++)
        terminal_field(stdout, HELP_COLUMN, option->key, "%s", option->help);
}

static json_t *
json_options(const p2p_option *option)
{
    json_t *list = json_array();

    for (; option != NULL && option->key != NULL; option++) {
        bool choice = option->type == P2P_OPT_CHOICE;

        json_array_append_new(list, json_pack("{s:s%, s:s, s:s, s:s?, s:s?, s:s?, s:s}", "key", option->key,
                                              (size_t)key_length(option), "type", type_names[option->type], "default",
                                              option->value, "min", choice ? NULL : option->min, "max", option->max,
                                              "choices", choice ? option->min : NULL, "help", option->help));
    }
    return list;
}

static json_t *
json_member(p2p_family family, const p2p_component_info *entry)
{
    json_t *member = json_pack("{s:s, s:s, s:b, s:s, s:s?, s:o}", "family", p2p_family_name(family), "name",
                               entry->name, "recommended", is_recommended(family, entry), "help", entry->help,
                               "source", entry->source, "options", json_options(entry->options));

    if (family == P2P_FAMILY_COMPRESSOR) {
        char class[CLASS_MAX];

        compressor_class_of_entry(entry->name, class, sizeof class);
        json_object_set_new(member, "class", json_string(class));
    }
    if (family == P2P_FAMILY_METHOD)
        json_object_set_new(member, "evidence", json_pack("s?", p2p_method_evidence(entry)));
    return member;
}

/* What the arguments choose: a family, or one member by its name. */
typedef struct {
    size_t family;
    const char *member; /* NULL: all */
} choice;

static void
print_choice(choice chosen, bool full)
{
    const p2p_component_info *entry;

    if (chosen.family == LIST_SETTINGS) {
        print_settings(full);
        return;
    }
    for (size_t i = 0; (entry = member_at(chosen.family, i)) != NULL; i++)
        if (chosen.member == NULL || strcmp(chosen.member, entry->name) == 0)
            print_member(chosen.family, entry, full || chosen.member != NULL);
}

static void
json_choice(choice chosen, json_t *list)
{
    const p2p_component_info *entry;

    if (chosen.family == LIST_SETTINGS) {
        json_array_append_new(
            list, json_pack("{s:s, s:o}", "family", "settings", "options", json_options(p2p_swarm_options())));
        return;
    }
    for (size_t i = 0; (entry = member_at(chosen.family, i)) != NULL; i++)
        if (chosen.member == NULL || strcmp(chosen.member, entry->name) == 0)
            json_array_append_new(list, json_member(chosen.family, entry));
}

/* The family of that name, or each family with a member of that name; how many, at most LIST_COUNT. */
static size_t
choose(const char *word, choice *chosen)
{
    size_t count = 0;

    for (size_t family = 0; family < LIST_COUNT; family++)
        if (is_family(family, word)) {
            *chosen = (choice){ family, NULL };
            return 1;
        }
    for (size_t family = 0; family < LIST_COUNT; family++)
        if (member_named(family, word) != NULL)
            chosen[count++] = (choice){ family, word };
    return count;
}

static void
unknown_word(const char *word)
{
    p2p_suggestion best = { 0 };
    const p2p_component_info *entry;
    char all[256] = "";

    for (size_t i = 0; i < LIST_COUNT; i++) {
        size_t used = strlen(all);

        snprintf(all + used, sizeof all - used, "%s%s", i > 0 ? ", " : "", plurals[i]);
    }
    p2p_suggest(&best, word, strlen(word), all);
    for (size_t family = 0; family < P2P_FAMILY_COUNT; family++)
        for (size_t i = 0; (entry = p2p_family_entry((p2p_family)family, i)) != NULL; i++)
            p2p_suggest(&best, word, strlen(word), entry->name);
    command_usage_error(&list_command, "%s: expected %s, or a name from one of these lists%s", word, all, best.text);
}

/* All that is named, in the order given; no words: all families. 0: a word names nothing, and that was said. */
static size_t
choose_all(int words, char **word, choice *chosen)
{
    size_t count = 0;

    for (size_t family = 0; words == 0 && family < LIST_COUNT; family++)
        chosen[count++] = (choice){ family, NULL };
    for (int i = 0; i < words; i++) {
        size_t found = choose(word[i], chosen + count);

        if (found == 0) {
            unknown_word(word[i]);
            return 0;
        }
        count += found;
    }
    return count;
}

/* Several choices stand each under its family's name. */
static void
print_choices(size_t count, const choice *chosen, bool full)
{
    for (size_t i = 0; i < count; i++) {
        if (count > 1)
            printf("%s%s:\n", i > 0 ? "\n" : "", plurals[chosen[i].family]);
        print_choice(chosen[i], full);
    }
}

static void
print_json(size_t count, const choice *chosen)
{
    json_t *list = json_array();

    for (size_t i = 0; i < count; i++)
        json_choice(chosen[i], list);
    json_print(list, JSON_INDENT(2));
}

static int
run(int argc, char **argv)
{
    int opt;
    bool full = false, as_json = false;
    choice *chosen;
    size_t count;

    while ((opt = command_next_option(&list_command, argc, argv)) != -1) {
        full |= opt == OPTION_LONG;
        as_json |= opt == OPTION_JSON;
    }
    if ((chosen = calloc((size_t)(argc - optind + 1) * LIST_COUNT, sizeof *chosen)) == NULL)
        return command_failure(&list_command, p2p_fail(P2P_ENOMEM, "no memory for %d names", argc - optind));
    count = choose_all(argc - optind, argv + optind, chosen);
    if (count > 0 && as_json)
        print_json(count, chosen);
    else
        print_choices(count, chosen, full);
    free(chosen);
    return count > 0 ? command_flush(&list_command) : EXIT_USAGE;
}

static const command_option options[] = {
    OPTION_GROUP(GROUP_COMMON),
    { "long", OPTION_LONG, NULL, "also print references and options, with defaults and ranges" },
    { "json", OPTION_JSON, NULL, "print all details as a JSON array" },
    PLUGIN_OPTION,
    { NULL, 0, NULL, NULL },
};
const command list_command = {
    .name = "list",
    .summary = "List the methods, compressors, topologies, problems and settings",
    .usage = "[OPTION]... [FAMILY|settings|NAME]...",
    .options = options,
    .run = run,
    .examples = { { "List all methods", "p2popt list methods" },
                  { "Show the options of a method and of a compressor", "p2popt list cold topk" } },
    .operands =
        "methods|compressors|topologies|mixings|problems|aggregators|transports|attacks|channels|settings|METHOD|"
        "COMPRESSOR",
};
