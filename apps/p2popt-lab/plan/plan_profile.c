/* Reads a model profile, which lists the layers and the times at which their gradients become ready. */
#include "plan/plan_profile.h"

#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void
profile_clear(plan_profile *self)
{
    free((void *)self->job.layers);
    free(self->names);
    memset(self, 0, sizeof *self);
}

static p2p_status
add_layer(plan_profile *p, const char *name, double entries, double gap)
{
    const size_t count = p->job.count;
    step_layer *layers = (step_layer *)p->job.layers;
    char(*names)[PROFILE_NAME_MAX] = p->names;

    if ((count & (count - 1)) == 0) { /* full: 0, 1, 2, 4, ... */
        const size_t capacity = count > 0 ? 2 * count : 1;

        if ((layers = realloc(layers, capacity * sizeof *layers)) != NULL)
            p->job.layers = layers;
        if ((names = realloc(names, capacity * sizeof *names)) != NULL)
            p->names = names;
        if (layers == NULL || names == NULL)
            return p2p_fail(P2P_ENOMEM, "no memory for %zu layers", capacity);
    }
    layers[count] = (step_layer){ entries, gap };
    snprintf(names[count], PROFILE_NAME_MAX, "%s", name);
    p->job.count++;
    return P2P_OK;
}

/* Returns true if the text is a time. Blanks may follow it. */
static bool
read_time(char *text, double *seconds)
{
    for (size_t len = strlen(text); len > 0 && strchr(" \t", text[len - 1]) != NULL; len--)
        text[len - 1] = '\0';
    return p2p_quantity_parse(P2P_TIME, "time", text, seconds) == P2P_OK;
}

/* "# forward 60ms". A comment that begins with another word, or has no number, has no effect. */
static bool
read_comment(plan_profile *p, const char *line)
{
    const struct {
        const char *word;
        double *value;
        bool whole;
    } words[] = { { "forward", &p->job.forward, false }, { "update", &p->job.update, false },
                  { "together", &p->together, true },    { "encode", &p->encode, false },
                  { "decode", &p->decode, false },       { "exchange", &p->exchange, false },
                  { "nodes", &p->nodes, true },          { "degree", &p->degree, true },
                  { "entry", &p->entry, true } };
    char word[16], text[32], *end;

    if (sscanf(line, "# %15s %31[^\n]", word, text) != 2 || strchr("0123456789+-.", text[0]) == NULL)
        return true;
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (strcmp(word, words[i].word) == 0) {
            double *value = words[i].value;

            if (!words[i].whole)
                return read_time(text, value) && *value <= 1e6;
            *value = strtod(text, &end);
            return end > text && *value >= 0 && *value <= 1e6 && *value == floor(*value);
        }
    return true;
}

static bool
is_count(double entries)
{
    return entries >= 1 && entries < 1e15 && entries == floor(entries);
}

static p2p_status
read_line(plan_profile *p, const char *path, size_t number, char *line)
{
    char name[PROFILE_NAME_MAX], time[32];
    double entries, gap;

    line[strcspn(line, "\r\n")] = '\0';
    if (line[0] == '#')
        return read_comment(p, line)
                   ? P2P_OK
                   : p2p_fail(P2P_EPARSE, "%s:%zu: \"%.60s\": expected a time, or a count, from 0 to 1000000", path,
                              number, line);
    if (line[strspn(line, " \t")] == '\0')
        return P2P_OK;
    if (sscanf(line, "%31s %lf %31[^\n]", name, &entries, time) != 3 || !is_count(entries) || !read_time(time, &gap))
        return p2p_fail(P2P_EPARSE, "%s:%zu: \"%.60s\": expected a name, a number of entries and a time", path,
                        number, line);
    return add_layer(p, name, entries, gap);
}

p2p_status
profile_read(plan_profile *out, const char *path)
{
    FILE *file = fopen(path, "r");
    char *line = NULL;
    size_t capacity = 0, number = 0;
    p2p_status st = P2P_OK;

    memset(out, 0, sizeof *out);
    if (file == NULL)
        return p2p_fail(P2P_EIO, "%s: %s", path, strerror(errno));
    while (st == P2P_OK && getline(&line, &capacity, file) >= 0)
        st = read_line(out, path, ++number, line);
    if (st == P2P_OK && ferror(file))
        st = p2p_fail(P2P_EIO, "%s: %s", path, strerror(errno));
    if (st == P2P_OK && out->job.count == 0)
        st = p2p_fail(P2P_EPARSE, "%s: the file lists no layers", path);
    out->job.together = out->together > 0;
    free(line);
    fclose(file);
    if (st != P2P_OK)
        profile_clear(out);
    return st;
}
