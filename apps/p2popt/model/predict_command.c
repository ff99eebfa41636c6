/* p2popt predict: applies a model to new rows. */
#include "commands.h"
#include "common/data_file.h"
#include "common/json_output.h"
#include "common/output_file.h"
#include "model/model_file.h"
#include "model/predictions.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

enum { OPTION_JSON = 256 };
enum { TABLE_PREFIX = sizeof "csv:" - 1 };

typedef struct {
    const char *model_path, *data_path, *output;
    int json;
    model_file file;
    p2p_data *data;
    predictions predicted;
    quality quality;
} job;

/* ---- the table of predictions */

/* Quotes follow RFC 4180. */
static void
print_class(const job *self, const char *prefix, size_t which, FILE *out)
{
    const p2p_column *label = &self->file.schema.label;

    if (label->level_count == 0)
        fprintf(out, "%s%.17g", prefix, self->file.labels[which]);
    else if (strpbrk(label->levels[which], ",\"\r\n") == NULL)
        fprintf(out, "%s%s", prefix, label->levels[which]);
    else {
        fprintf(out, "\"%s", prefix);
        for (const char *c = label->levels[which]; *c != '\0'; c++)
            fprintf(out, *c == '"' ? "\"%c" : "%c", *c);
        fputc('"', out);
    }
}

static void
print_table(const job *self, FILE *out)
{
    const predictions *p = &self->predicted;
    const int logits = self->file.model.logits;
    const size_t first = !logits && p->scores.cols == 1;

    fputs("prediction", out);
    for (size_t c = first; c < p->classes; c++) {
        fputc(',', out);
        print_class(self, logits ? "probability_" : "score_", c, out);
    }
    fputc('\n', out);
    for (size_t j = 0; j < p->scores.rows; j++) {
        if (p->classes > 0)
            print_class(self, "", predicted_class(p, j), out);
        else
            fprintf(out, "%.15g", predicted_score(p, j, 0));
        for (size_t c = first; c < p->classes; c++)
            fprintf(out, ",%.15g", logits ? predicted_probability(p, j, c) : predicted_score(p, j, c));
        fputc('\n', out);
    }
}

static p2p_status
write_table(const job *self)
{
    output_file file;
    const p2p_status st = output_begin_path(&file, self->output);

    if (st != P2P_OK)
        return st;
    print_table(self, file.stream);
    return output_commit(&file);
}

/* ---- the summary */

static void
print_measure(const char *name, double value, FILE *out)
{
    if (!isnan(value))
        fprintf(out, ", %s %.6g", name, value);
}

static void
print_summary(const job *self, FILE *out)
{
    fprintf(out, "%zu row%s, %zu with a label", self->predicted.scores.rows,
            self->predicted.scores.rows == 1 ? "" : "s", self->quality.labelled);
    print_measure("accuracy", self->quality.accuracy, out);
    print_measure("AUC", self->quality.auc, out);
    print_measure("RMSE", self->quality.rmse, out);
    print_measure("R2", self->quality.r2, out);
    fputc('\n', out);
}

static json_t *
predictions_json(const job *self)
{
    const json_t *classes = json_object_get(self->file.json, "classes");
    const predictions *p = &self->predicted;
    json_t *list = json_array();

    for (size_t j = 0; j < p->scores.rows; j++)
        if (p->classes > 0)
            json_array_append(list, json_array_get(classes, predicted_class(p, j)));
        else
            json_array_append_new(list, json_number(predicted_score(p, j, 0)));
    return list;
}

static void
print_json(const job *self)
{
    const quality *q = &self->quality;

    json_print(json_pack("{s:I, s:I, s:o, s:o, s:o, s:o, s:o*}", "rows", (json_int_t)self->predicted.scores.rows,
                         "labelled", (json_int_t)q->labelled, "accuracy", json_number(q->accuracy), "auc",
                         json_number(q->auc), "rmse", json_number(q->rmse), "r2", json_number(q->r2), "predictions",
                         self->output == NULL ? predictions_json(self) : NULL),
               JSON_INDENT(2));
}

static void
print_notices(const job *self)
{
    data_file_report(self->data, self->data_path);
    if (json_is_false(json_object_get(self->file.json, "reached")))
        fprintf(stderr, "p2popt: notice: %s: the training did not reach its tolerance\n", self->model_path);
    if (json_array_size(json_object_get(self->file.json, "failed_sites")) > 0)
        fprintf(stderr, "p2popt: notice: %s: sites failed during the training; see failed_sites\n", self->model_path);
    if (json_array_size(json_object_get(self->file.json, "unconfirmed_sites")) > 0)
        fprintf(stderr, "p2popt: notice: %s: sites may have failed during the training; see unconfirmed_sites\n",
                self->model_path);
    if (self->quality.foreign > 0)
        fprintf(stderr, "p2popt: notice: %zu labels are not classes of the model, and count as wrong\n",
                self->quality.foreign);
}

/* ---- the command */

/* Returns the length of "csv:label=last:" in the data of the training, if the new file needs these options. Else 0. */
static int
inherited_options(const job *self)
{
    const char *spec = self->file.data_spec != NULL ? self->file.data_spec : "";
    const char *colon = strrchr(spec, ':'), *ending = strrchr(spec, '.'), *own = strrchr(self->data_path, '.');

    if (self->file.schema.column_count == 0 || self->file.columns[0].name != NULL ||
        strchr(self->data_path, ':') != NULL)
        return 0;
    return colon != NULL && ending != NULL && own != NULL && strcmp(ending, own) == 0 ? (int)(colon + 1 - spec) : 0;
}

static int
has_table_prefix(const char *spec)
{
    return fnmatch("csv:*", spec, 0) == 0 || fnmatch("np[yz]:*", spec, 0) == 0;
}

/* Returns the length of the options in "FORMAT:OPTIONS:PATH", or 0. */
static size_t
options_length(const char *spec)
{
    const char *rest = spec != NULL && has_table_prefix(spec) ? spec + TABLE_PREFIX : "";

    return rest[strcspn(rest, "=/:")] == '=' && strchr(rest, ':') != NULL ? strcspn(rest, ":") : 0;
}

/* Returns the length of the option "na=WORDS" at *option, or 0. Commas in parentheses separate no options. */
static int
find_na(const char *spec, const char **option)
{
    const size_t end = TABLE_PREFIX + options_length(spec);

    for (size_t start = TABLE_PREFIX, i = start; start < end; start = ++i) {
        for (int depth = 0; i < end && (spec[i] != ',' || depth > 0); i++)
            depth += (spec[i] == '(') - (spec[i] == ')');
        *option = spec + start;
        if (strncmp(*option, "na=", strlen("na=")) == 0)
            return (int)(i - start);
    }
    return 0;
}

/* Returns a text that begins with "csv", "npy" or "npz", or NULL for other formats. */
static const char *
table_format(const char *spec)
{
    if (has_table_prefix(spec))
        return spec;
    if (fnmatch("libsvm:*", spec, 0) == 0)
        return NULL;
    if (fnmatch("*.np[yz]", spec, 0) == 0)
        return strrchr(spec, '.') + 1;
    return fnmatch("*.[ct]sv", spec, 0) == 0 || fnmatch("*.[ct]sv.gz", spec, 0) == 0 ? "csv" : NULL;
}

/* A code such as -999 that meant a missing value in the training must not count as a number. */
static p2p_status
read_with_na(job *self)
{
    const char *na = "", *own, *format = table_format(self->data_path);
    const char *rest = self->data_path + (has_table_prefix(self->data_path) ? TABLE_PREFIX : 0);
    const int length = find_na(self->file.data_spec, &na);
    char spec[8192];

    if (length == 0 || format == NULL || find_na(self->data_path, &own) > 0)
        return p2p_data_read_as(&self->data, self->data_path, &self->file.schema);
    snprintf(spec, sizeof spec, "%.3s:%.*s%c%s", format, length, na, options_length(self->data_path) > 0 ? ',' : ':',
             rest);
    return p2p_data_read_as(&self->data, spec, &self->file.schema);
}

/* Columns without names have the layout of the training, or else are only the features. */
static p2p_status
read_rows(job *self)
{
    char spec[8192];

    if (inherited_options(self) > 0) {
        snprintf(spec, sizeof spec, "%.*s%s", inherited_options(self), self->file.data_spec, self->data_path);
        if (p2p_data_read_as(&self->data, spec, &self->file.schema) == P2P_OK)
            return P2P_OK;
    }
    return read_with_na(self);
}

static p2p_status
predict(job *self)
{
    p2p_status st;

    if ((st = model_file_read(&self->file, self->model_path)) != P2P_OK || (st = read_rows(self)) != P2P_OK ||
        (st = p2p_model_scores(&self->file.model, self->data, &self->predicted.scores)) != P2P_OK)
        return st;
    self->predicted.classes = self->file.model.classes;
    self->predicted.class_labels = self->file.labels;
    self->predicted.labels = p2p_data_labels(self->data);
    return predictions_measure(&self->predicted, &self->quality);
}

static int
report(const job *self)
{
    const p2p_status st = self->output != NULL ? write_table(self) : P2P_OK;
    const int status = st == P2P_OK ? EXIT_OK : command_failure(&predict_command, st);

    print_notices(self);
    if (self->json)
        print_json(self);
    else if (self->output != NULL)
        print_summary(self, stdout);
    else {
        print_table(self, stdout);
        print_summary(self, stderr);
    }
    return status != EXIT_OK ? status : command_flush(&predict_command);
}

static job
read_arguments(int argc, char **argv)
{
    job self = { 0 };

    for (int opt; (opt = command_next_option(&predict_command, argc, argv)) != -1;)
        if (opt == 'm')
            self.model_path = optarg;
        else if (opt == 'o')
            self.output = optarg;
        else
            self.json = 1;
    if (self.model_path == NULL)
        exit(command_usage_error(&predict_command, "--model is missing"));
    if (argc - optind != 1)
        exit(command_usage_error(&predict_command, "%d operands: expected one data file", argc - optind));
    self.data_path = argv[optind];
    return self;
}

static int
run(int argc, char **argv)
{
    job self = read_arguments(argc, argv);
    const p2p_status st = predict(&self);
    const int status = st == P2P_OK ? report(&self) : command_failure(&predict_command, st);

    p2p_array_clear(&self.predicted.scores);
    p2p_data_destroy(&self.data);
    model_file_clear(&self.file);
    return status;
}

static const command_option options[] = { { "model", 'm', "FILE",
                                            "model.json of p2popt run, node or solve (required)" },
                                          { "output", 'o', "FILE", "CSV file for the predictions [standard output]" },
                                          { "json", OPTION_JSON, NULL, "print one JSON object" },
                                          { NULL, 0, NULL, NULL } };

const command predict_command = { "predict", "Apply a model to new rows", "--model FILE [OPTION]... DATA", options,
                                  run };
