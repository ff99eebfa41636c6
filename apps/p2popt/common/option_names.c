/* Short forms and aliases of options. */
#include "common/option_names.h"

#include <p2popt/internal/swarm_details.h>
#include <stdio.h>
#include <string.h>

/* The other names are those of PyTorch, Flower and the papers, which ALIASES in p2popt-list(1) lists. */
static const option_names table[] = {
    { "aggregator", 0, { "aggregation" } },
    { "bandwidth", 'b', { NULL } },
    { "batch", 0, { "batch-size" } },
    { "compressor", 'c', { "compression" } },
    { "data", 'd', { "dataset" } },
    { "force", 'f', { "overwrite" } },
    { "help", 'h', { NULL } },
    { "jobs", 'j', { NULL } },
    { "label", 0, { "target" } },
    { "method", 0, { "algorithm", "optimizer", "strategy" } },
    { "minimise", 0, { "minimize" } },
    { "model", 'm', { NULL } },
    { "nodes", 'n', { "clients", "num-clients", "workers", "world-size" } },
    { "output", 'o', { NULL } },
    { "problem", 'p', { NULL } },
    { "quiet", 'q', { NULL } },
    { "rounds", 'r', { "num-rounds", "max-iter" } },
    { "shard", 0, { "partition" } },
    { "step", 0, { "lr", "learning-rate", "step-size" } },
    { "tolerance", 0, { "tol" } },
    { "topology", 't', { "graph" } },
    { "version", 'V', { NULL } },
    { "x", 'x', { NULL } },
    { "y", 'y', { NULL } },
    { NULL, 0, { NULL } },
};

option_names
option_names_of(const char *name)
{
    const option_names *row = table;

    while (row->name != NULL && strcmp(row->name, name) != 0)
        row++;
    return *row;
}

/*
 * Maps the struct members and functions named in library messages to command-line options. Swarm settings need no
 * entry, because their options have the same names.
 */
static const char *const settings[][2] = {
    { "`allow_missing`", "--allow-missing" },
    { "`allow_disclosure`", "--allow-disclosure" },
    { "`host`", "--host" },
    { "`limits`", "--limits" },
    { "`listen`", "--listen" },
    { "`p2p_swarm_remove_member`", "p2popt admit --remove" },
    { "`relay`", "--relay" },
    { "`resume`", "--resume" },
    { "a join with the member `data`", "p2popt join TICKET FILE" },
};

/* A setting is left unchanged if the option would overflow the text. */
static void
replace_all(option_text *text, const char *setting, const char *option)
{
    const size_t before = strlen(setting), after = strlen(option);

    for (char *at = text->s; (at = strstr(at, setting)) != NULL; at += after) {
        if (strlen(text->s) - before + after >= sizeof text->s)
            return;
        memmove(at + after, at + before, strlen(at + before) + 1);
        for (size_t i = 0; i < after; i++)
            at[i] = option[i];
    }
}

static bool is_node;

void
with_options_of_node(void)
{
    is_node = true;
}

/*
 * The data reader's messages suggest data options. p2popt node has an option for na=, while those that all sites
 * share belong in the configuration.
 */
static void
name_data_options(option_text *text)
{
    static const char *const shared[][2] = {
        { "=COLUMN", "data" },           { " missing=drop", "data" },    { " missing=mean", "data" },
        { " index=no", "data" },         { " scale=standard", "data" },  { " scale=none", "data" },
        { ":label=last:FILE", "data" },  { ":label=NAME:FILE", "data" }, { " shard=own", "shard" },
        { ":positive=TEXT", "problem" }, { " classes=K", "problem" },    { " weights=nodes", "problem" },
    };

    replace_all(text, " na=auto/", " na=");
    replace_all(text, " na=", " --na=");
    for (size_t i = 0; i < sizeof shared / sizeof *shared; i++)
        if (strstr(text->s, shared[i][0]) != NULL) {
            snprintf(text->s + strlen(text->s), sizeof text->s - strlen(text->s),
                     " (set this in the %s setting of the --swarm file, at all sites)", shared[i][1]);
            return;
        }
}

option_text
with_options(const char *message)
{
    char setting[64], option[64];
    option_text text;

    snprintf(text.s, sizeof text.s, "%s", message);
    for (size_t i = 0; i < sizeof settings / sizeof *settings; i++)
        replace_all(&text, settings[i][0], settings[i][1]);
    for (const p2p_option *entry = p2p_swarm_options(); entry->key != NULL; entry++) {
        snprintf(setting, sizeof setting, "`%s`", entry->key);
        snprintf(option, sizeof option, "--%s", entry->key);
        replace_all(&text, setting, option);
    }
    if (is_node)
        name_data_options(&text);
    return text;
}
