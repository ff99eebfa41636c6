/* Shell-independent command-line completion. See completion.h. */
#include "common/completion.h"

#include <ctype.h>
#include <p2popt/internal/listing.h>
#include <p2popt/option.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

enum { WORD_SIZE = 128 };

/* The unfinished word. Each candidate keeps its first bytes, such as "--method=" or "topk:". */
static const char *typed;
static size_t kept;

void
completion_offer(const char *name, size_t length, const char *description)
{
    const size_t begun = strlen(typed + kept);

    if (begun <= length && strncmp(name, typed + kept, begun) == 0)
        printf("%.*s%.*s\t%s\n", (int)kept, typed, (int)length, name, description);
}

static void
offer_text(const char *name, const char *description)
{
    completion_offer(name, strlen(name), description);
}

/* words: "a|b|c". */
static void
offer_words(const char *words)
{
    for (size_t length; *words != '\0'; words += length + (words[length] == '|')) {
        length = strcspn(words, "|");
        completion_offer(words, length, "");
    }
}

/* ---- specs */

/* The rest of the word is "KEY" or "KEY=VALUE". */
static void
offer_keys(const p2p_option *option)
{
    const size_t begin = kept;
    char key[WORD_SIZE];

    for (; option != NULL && option->key != NULL; option++) {
        snprintf(key, sizeof key, "%.*s=", (int)strcspn(option->key, "|"), option->key);
        if (strncmp(typed + begin, key, strlen(key)) != 0) {
            offer_text(key, option->help);
        } else if (option->type == P2P_OPT_CHOICE || option->type == P2P_OPT_BOOL) {
            kept += strlen(key);
            offer_words(option->type == P2P_OPT_CHOICE ? option->min : "yes|no");
            kept = begin;
        }
    }
}

/* Offer the names of a family, or the keys of a member after "NAME:". */
static void
offer_spec(p2p_family family)
{
    const size_t begin = kept;
    const char *spec = typed + kept, *colon = strchr(spec, ':'), *comma = strrchr(spec, ',');
    const p2p_component_info *entry;

    for (size_t i = 0; (entry = p2p_family_entry(family, i)) != NULL; i++)
        if (colon == NULL) {
            offer_text(entry->name, entry->help);
        } else if (strlen(entry->name) == (size_t)(colon - spec) &&
                   strncmp(entry->name, spec, strlen(entry->name)) == 0) {
            kept = (size_t)((comma != NULL && comma > colon ? comma : colon) + 1 - typed);
            puts(":open");
            offer_keys(entry->options);
            kept = begin;
        }
}

/* ---- arguments */

static bool
is_word(const char *text, size_t length, const char *word)
{
    return strlen(word) == length && strncasecmp(text, word, length) == 0;
}

/* One alternative of an argument. Its first name counts, as in "ATTACK@NODES" and "bucket:SIZE". */
static void
offer_alternative(const char *text)
{
    const size_t capitals = strspn(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZ"), length = strcspn(text, "| :");

    if (islower((unsigned char)text[0]))
        completion_offer(text, length + (text[length] == ':'), "");
    if (is_word(text, capitals, "FILE"))
        puts(":files");
    if (is_word(text, capitals, "DIR"))
        puts(":folders");
    for (int family = 0; family < P2P_FAMILY_COUNT; family++)
        if (is_word(text, capitals, p2p_family_name((p2p_family)family)))
            offer_spec((p2p_family)family);
}

/* The argument ends at a space. */
static void
offer_argument(const char *argument)
{
    do {
        offer_alternative(argument);
        argument += strcspn(argument, "| ");
    } while (*argument++ == '|');
}

static void
offer_options(const command *self)
{
    const command_option *row;
    char word[WORD_SIZE];

    for (size_t i = 0; (row = command_row(self, i)) != NULL; i++)
        if (!command_row_is_group(row) && row->help != NULL) {
            snprintf(word, sizeof word, "--%s", row->name);
            offer_text(word, row->help);
        }
}

/* The word is "--OPTION=ARGUMENT". */
static void
offer_attached_argument(const command *self)
{
    const command_option *row;
    char word[WORD_SIZE];

    kept = strcspn(typed, "=") + 1;
    snprintf(word, sizeof word, "%.*s", (int)kept - 1, typed);
    if ((row = command_row_named(self, word)) != NULL && row->argument != NULL)
        offer_argument(row->argument);
}

static void
offer_operand(const command *self, int earlier)
{
    const char *operand = self->operands;

    for (; operand != NULL && earlier > 0 && strchr(operand, ' ') != NULL; earlier--)
        operand = strchr(operand, ' ') + 1;
    if (operand != NULL)
        offer_argument(operand);
    if (self->list_operands != NULL)
        self->list_operands();
    if (operand == NULL && self->list_operands == NULL)
        offer_options(self);
}

void
completion_of_command(const command *self, int count, char **words)
{
    const command_option *waiting = NULL; /* the option whose argument comes next */
    int operands = 0;

    for (int i = 0; i < count - 1; i++) {
        const command_option *row = waiting == NULL ? command_row_named(self, words[i]) : NULL;

        operands += waiting == NULL && words[i][0] != '-';
        waiting = row != NULL && command_row_needs_argument(row) ? row : NULL;
    }
    typed = words[count - 1];
    if (waiting != NULL)
        offer_argument(waiting->argument);
    else if (typed[0] != '-')
        offer_operand(self, operands);
    else if (strchr(typed, '=') != NULL)
        offer_attached_argument(self);
    else
        offer_options(self);
}

void
completion_of_program(const command *const *commands, const char *word)
{
    typed = word;
    for (; *commands != NULL; commands++)
        offer_text((*commands)->name, (*commands)->summary);
    offer_text("help", "Print the help of a command");
    if (word[0] == '-')
        offer_words("--help|--version");
}
