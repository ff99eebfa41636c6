/* The output of one command, such as p2popt run with one seed. */
#include "trial/trial_outcome.h"

#include "common/command.h"

#include <limits.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

enum { FIELDS_MAX = 32 };

static double
without_rounding(const char *field, double value)
{
    return strcmp(field, "gap") == 0 && value < TRIAL_GAP_MIN ? TRIAL_GAP_MIN : value;
}

double
trial_final(const trial_outcome *self, const char *path)
{
    const json_t *object = self->result;
    char copy[256], *rest = copy, *end;

    /* Of the fields of a report, only this one has its final value in the verdict. */
    snprintf(copy, sizeof copy, "%s%s", strcmp(path, "optimality") == 0 ? "verdict." : "", path);
    for (const char *key; (key = strsep(&rest, ".")) != NULL;) {
        const size_t index = strtoul(key, &end, 10);

        object = json_is_array(object) && *end == '\0' ? json_array_get(object, index) : json_object_get(object, key);
    }
    return json_is_number(object) ? without_rounding(path, json_number_value(object)) : NAN;
}

static double
exactly_reported(const trial_outcome *self, size_t report, const char *field)
{
    const json_t *column = json_object_get(self->reports.columns, field);

    if (column == NULL || report >= self->reports.count)
        return NAN;
    return self->reports.numbers[report * FIELDS_MAX + (size_t)json_integer_value(column)];
}

double
trial_reported(const trial_outcome *self, size_t report, const char *field)
{
    return without_rounding(field, exactly_reported(self, report, field));
}

p2p_status
trial_check_minimum(const trial_outcome *self, const char *field, double minimum)
{
    double lowest = trial_final(self, field);

    for (size_t i = 0; i < self->reports.count; i++)
        lowest = fmin(lowest, exactly_reported(self, i, field));
    if (lowest < minimum - fmax(TRIAL_MINIMUM_ERROR * fabs(minimum), TRIAL_GAP_MIN))
        return p2p_fail(
            P2P_EINVAL,
            "%s %.9g is below the known minimum %.9g: the run has another objective, or the minimum is wrong", field,
            lowest, minimum);
    return P2P_OK;
}

static void
fill_row(json_t *columns, double *row, json_t *line)
{
    const char *field;
    json_t *value;

    for (size_t c = 0; c < FIELDS_MAX; c++)
        row[c] = NAN;
    json_object_foreach(line, field, value)
    {
        const size_t known = json_object_size(columns);

        if (json_is_number(value) && json_object_get(columns, field) == NULL && known < FIELDS_MAX)
            json_object_set_new(columns, field, json_integer((json_int_t)known));
        if (json_is_number(value) && json_object_get(columns, field) != NULL)
            row[json_integer_value(json_object_get(columns, field))] = json_number_value(value);
    }
}

static size_t
count_lines(FILE *file)
{
    size_t count = 0;

    for (int c; (c = getc_unlocked(file)) != EOF;)
        count += c == '\n';
    rewind(file);
    return count;
}

static p2p_status
read_reports(trial_reports *out, FILE *file)
{
    const size_t lines = count_lines(file);
    json_t *line;

    if ((out->columns = json_object()) == NULL ||
        (out->numbers = calloc(lines + 1, FIELDS_MAX * sizeof *out->numbers)) == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for %zu reports", lines);
    while (out->count < lines && (line = json_loadf(file, JSON_DISABLE_EOF_CHECK, NULL)) != NULL) {
        fill_row(out->columns, out->numbers + FIELDS_MAX * out->count++, line);
        json_decref(line);
    }
    return P2P_OK;
}

/* Only its messages distinguish a run that diverged from other failures. */
static void
read_failure(trial_outcome *out, const job_outcome *job)
{
    char line[sizeof out->error];

    while (fgets(line, sizeof line, job->messages) != NULL)
        out->diverged |= strstr(line, "diverged") != NULL;
    if (!out->diverged)
        job_error(job, out->error, sizeof out->error);
}

p2p_status
trial_outcome_read(trial_outcome *out, const job_outcome *job, const char *folder)
{
    char path[PATH_MAX];
    const char *end;
    FILE *file;
    p2p_status st;

    out->result = json_incref(job->result);
    end = json_string_value(json_object_get(out->result, "end"));
    if (out->result == NULL || (end != NULL && (strcmp(end, "failed") == 0 || strcmp(end, "stopped") == 0)))
        read_failure(out, job);
    out->is_refused = job->child->exit_status == EXIT_USAGE;
    json_object_set_new(out->result, "cpu_seconds", json_real(job->child->cpu_seconds));
    snprintf(path, sizeof path, "%s/run.jsonl", folder);
    if ((file = fopen(path, "re")) == NULL)
        return P2P_OK;
    st = read_reports(&out->reports, file);
    fclose(file);
    return st;
}

void
trial_outcome_clear(trial_outcome *self)
{
    json_decref(self->result);
    json_decref(self->reports.columns);
    free(self->reports.numbers);
    *self = (trial_outcome){ 0 };
}
