/* Reads compressor timings for another device, such as a GPU, from a file. */
#include "plan/plan_device.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BLANKS " \t\r\n"

/* Returns count for an unknown spec. */
static size_t
find(const plan_device *self, const char *spec)
{
    size_t i = 0;

    while (i < self->count && strcmp(self->specs[i], spec) != 0)
        i++;
    return i;
}

/* Returns true if the next two words are a time and a rate above 0. */
static bool
read_cost(step_cost *out, char **rest, size_t entry)
{
    const char *time = strtok_r(NULL, BLANKS, rest), *rate = strtok_r(NULL, BLANKS, rest);
    double seconds, bytes;

    if (rate == NULL || p2p_quantity_parse(P2P_TIME, "time", time, &seconds) != P2P_OK ||
        p2p_quantity_parse(P2P_RATE, "rate", rate, &bytes) != P2P_OK || bytes == 0)
        return false;
    *out = (step_cost){ seconds, (double)entry / bytes };
    return true;
}

static p2p_status
read_line(plan_device *self, char *line, size_t number, size_t entry)
{
    char *rest;
    const char *spec = strtok_r(line, BLANKS, &rest);
    const size_t i = self->count;

    if (spec == NULL || *spec == '#')
        return P2P_OK;
    if (i == DEVICE_COMPRESSORS_MAX || find(self, spec) < i)
        return p2p_fail(P2P_EPARSE, "%s:%zu: %.60s: expected at most %d compressors, each of them once", self->path,
                        number, spec, DEVICE_COMPRESSORS_MAX);
    if (!read_cost(&self->encode[i], &rest, entry) || !read_cost(&self->decode[i], &rest, entry) ||
        strtok_r(NULL, BLANKS, &rest) != NULL)
        return p2p_fail(P2P_EPARSE, "%s:%zu: %.60s: expected two times and rates, such as 100us 12GB 30us 12GB",
                        self->path, number, spec);
    return (self->specs[self->count++] = strdup(spec)) != NULL ? P2P_OK
                                                               : p2p_fail(P2P_ENOMEM, "no memory for a spec");
}

p2p_status
device_read(plan_device *out, const char *path, size_t entry)
{
    FILE *file = fopen(path, "re");
    char *line = NULL;
    size_t capacity = 0, number = 0;
    p2p_status st = P2P_OK;

    *out = (plan_device){ .path = path };
    if (file == NULL)
        return p2p_fail(P2P_EIO, "%s: %s", path, strerror(errno));
    while (st == P2P_OK && getline(&line, &capacity, file) >= 0)
        st = read_line(out, line, ++number, entry);
    if (st == P2P_OK && ferror(file))
        st = p2p_fail(P2P_EIO, "%s: %s", path, strerror(errno));
    free(line);
    fclose(file);
    if (st != P2P_OK || out->count != 0)
        return st;
    return p2p_fail(P2P_EPARSE, "%s: the file lists no compressors", path);
}

p2p_status
device_times(const plan_device *self, step_compressor *c)
{
    const size_t i = find(self, c->name);

    if (i < self->count) {
        c->encode = self->encode[i];
        c->decode = self->decode[i];
    } else if (p2p_spec_traits("compressor", c->name) & P2P_SPEC_COMPRESSES)
        return p2p_fail(P2P_EINVAL, "%s has no line for %s", self->path, c->name);
    return P2P_OK;
}

void
device_clear(plan_device *self)
{
    while (self->count > 0)
        free(self->specs[--self->count]);
}
