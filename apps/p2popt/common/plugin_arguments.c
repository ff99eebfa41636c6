/* The --plugin option. */
#include "common/plugin_arguments.h"

#include "common/shell_word.h"

#include <errno.h>
#include <limits.h>
#include <p2popt/plugin.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define NAME "--plugin"
#define JOINED NAME "="

typedef struct {
    const char *argument;
    char word[sizeof JOINED + PATH_MAX]; /* with the absolute path, because a command may change its directory */
    p2p_text digest;
    struct stat about;
} plugin;

static plugin plugins[PLUGIN_WORDS];
static int count;

static const char *
path_of(const plugin *p)
{
    return p->word + strlen(JOINED);
}

static bool
is_loaded(const char *argument)
{
    for (int i = 0; i < count; i++)
        if (strcmp(plugins[i].argument, argument) == 0)
            return true;
    return false;
}

static p2p_status
load(const char *argument)
{
    plugin *p = &plugins[count];

    if (is_loaded(argument))
        return P2P_OK;
    if (count == PLUGIN_WORDS)
        return p2p_fail(P2P_EINVAL, NAME " %s: expected at most %d plug-ins", argument, PLUGIN_WORDS);
    strcpy(p->word, JOINED);
    if (realpath(argument, p->word + strlen(JOINED)) == NULL || stat(argument, &p->about) != 0)
        return p2p_fail(P2P_EIO, "plug-in %s: %s", argument, strerror(errno));
    P2P_TRY(p2p_plugin_load(argument, &p->digest));
    p->argument = argument;
    count++;
    return P2P_OK;
}

/* The argument of another option loads nothing, whatever it looks like. */
p2p_status
plugin_load_all(const command *self, int argc, char **argv)
{
    if (command_row_named(self, NAME) == NULL)
        return P2P_OK;
    for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++) {
        const command_option *row = command_row_named(self, argv[i]);

        if (strncmp(argv[i], JOINED, strlen(JOINED)) == 0)
            P2P_TRY(load(argv[i] + strlen(JOINED)));
        else if (row != NULL && command_row_needs_argument(row) && ++i < argc && row->code == OPTION_PLUGIN)
            P2P_TRY(load(argv[i]));
    }
    return P2P_OK;
}

bool
plugin_is_option(const char *word)
{
    return strcmp(word, NAME) == 0 || strncmp(word, JOINED, strlen(JOINED)) == 0;
}

int
plugin_words(char **argv, int n)
{
    for (int i = 0; i < count; i++)
        argv[n++] = plugins[i].word;
    return n;
}

p2p_status
plugin_check_files(void)
{
    for (const plugin *p = plugins; p < plugins + count; p++) {
        struct stat now;

        if (stat(path_of(p), &now) != 0 || now.st_ino != p->about.st_ino || now.st_size != p->about.st_size ||
            now.st_mtime != p->about.st_mtime)
            return p2p_fail(P2P_EIO, "plug-in %s: the file changed while the command was running", p->argument);
    }
    return P2P_OK;
}

void
plugin_print_options(FILE *out)
{
    for (int i = 0; i < count; i++)
        fprintf(out, " " NAME " %s", shell_quoted(plugins[i].argument).s);
}

const char *
plugin_record(void)
{
    static char text[PLUGIN_WORDS * 100];
    size_t used = 0;

    for (int i = 0; i < count; i++)
        used += (size_t)snprintf(text + used, sizeof text - used, " plugin=%.64s@sha256:%.16s",
                                 strrchr(path_of(&plugins[i]), '/') + 1, plugins[i].digest.s);
    return text;
}
