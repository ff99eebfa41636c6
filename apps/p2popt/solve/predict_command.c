/* p2popt predict: applies a model to new rows. */
#include "commands.h"
#include "common/data_file.h"
#include "common/digits.h"
#include "common/json_output.h"
#include "common/output_file.h"
#include "run/model_output.h"

#include <p2popt/internal/statistics.h>
#include <stdlib.h>
#include <string.h>

enum { OPTION_JSON = 256, OPTION_MODEL, OPTION_OUTPUT };

typedef struct {
    const char *model_path, *data_path, *output;
    bool json;
    p2p_model *model;
    const p2p_model_info *info;
    p2p_data *data;
    p2p_prediction *predicted;
} job;

/* ---- the table of predictions */

static void
print_class(const job *self, const char *prefix, size_t which, FILE *out)
{
    const p2p_column *label = &self->info->schema->label;

    if (label->level_count == 0)
        fprintf(out, "%s%.17g", prefix, self->info->schema->classes[which]);
    else
        p2p_csv_put_text(out, prefix, label->levels[which]);
}

/* Without probabilities, the table has the scores. A single score belongs to the second class. */
static void
print_table(const job *self, FILE *out)
{
    const p2p_prediction *p = self->predicted;
    const size_t classes = self->info->schema->class_count;
    const size_t first = p->probabilities == NULL && p->score_count == 1;
    const double *number = p->probabilities != NULL ? p->probabilities : p->scores;

    fputs("prediction", out);
    for (size_t c = first; c < classes; c++) {
        fputc(',', out);
        print_class(self, p->probabilities != NULL ? "probability_" : "score_", c, out);
    }
    fputc('\n', out);
    for (size_t j = 0; j < p->rows; j++) {
        if (p->classes != NULL)
            print_class(self, "", p->classes[j], out);
        else
            fprintf(out, "%.15g", p->scores[j]);
        for (size_t c = first; c < classes; c++)
            fprintf(out, ",%.15g", *number++);
        fputc('\n', out);
    }
}

static p2p_status
write_table(const job *self)
{
    p2p_save save = { 0 };
    FILE *stream;
    const p2p_status st = p2p_save_open(&save, self->output, P2P_FILE_PLAIN, &stream);

    if (st == P2P_OK)
        print_table(self, stream);
    return p2p_save_finish(&save, st);
}

/* ---- the summary */

static void
print_measure(const char *name, double value, FILE *out)
{
    if (!isnan(value))
        fprintf(out, ", %s %.*g", name, NEAR_ONE(value));
}

static void
print_summary(const job *self, FILE *out)
{
    fprintf(out, "%zu row%s, %zu with a label", self->predicted->rows, self->predicted->rows == 1 ? "" : "s",
            self->predicted->labelled);
    print_measure("accuracy", self->predicted->accuracy, out);
    print_measure("AUC", self->predicted->auc, out);
    print_measure("RMSE", self->predicted->rmse, out);
    print_measure("R2", self->predicted->r2, out);
    fputc('\n', out);
}

static json_t *
class_json(const p2p_schema *schema, size_t which)
{
    const double label = schema->classes[which];

    if (schema->label.level_count > 0)
        return json_string(schema->label.levels[which]);
    return label == floor(label) && fabs(label) < 0x1p53 ? json_integer((json_int_t)label) : json_real(label);
}

static json_t *
predictions_json(const job *self)
{
    const p2p_prediction *p = self->predicted;
    json_t *list = json_array();

    for (size_t j = 0; j < p->rows; j++)
        json_array_append_new(list, p->classes != NULL ? class_json(self->info->schema, p->classes[j])
                                                       : json_number(p->scores[j]));
    return list;
}

static void
print_json(const job *self)
{
    const p2p_prediction *q = self->predicted;

    json_print(json_pack("{s:I, s:I, s:o, s:o, s:o, s:o, s:o*}", "rows", (json_int_t)self->predicted->rows,
                         "labelled", (json_int_t)q->labelled, "accuracy", json_number(q->accuracy), "auc",
                         json_number(q->auc), "rmse", json_number(q->rmse), "r2", json_number(q->r2), "predictions",
                         self->output == NULL ? predictions_json(self) : NULL),
               JSON_INDENT(2));
}

static void
print_notices(const job *self)
{
    data_file_report(self->data, self->data_path);
    if (self->info->end >= P2P_END_STOPPED)
        fprintf(stderr, "p2popt: notice: %s: training %s; see the fields end and rounds\n", self->model_path,
                self->info->end == P2P_END_FAILED ? "ended in failure" : "was stopped early");
    if (self->info->outcome == P2P_NOT_CONVERGED)
        fprintf(stderr, "p2popt: notice: %s: training did not reach its tolerance\n", self->model_path);
    if (self->info->failed_sites > 0)
        fprintf(stderr, "p2popt: notice: %s: sites failed during training; see failed_sites\n", self->model_path);
    if (self->info->unconfirmed_sites > 0)
        fprintf(stderr, "p2popt: notice: %s: sites may have failed during training; see unconfirmed_sites\n",
                self->model_path);
    if (self->info->warning_count > 0)
        fprintf(stderr, "p2popt: notice: %s: the sites' data differed; see warnings in that file\n",
                self->model_path);
    if (self->predicted->unknown_labels > 0)
        fprintf(stderr, "p2popt: notice: %zu labels are not classes of the model, and count as wrong\n",
                self->predicted->unknown_labels);
}

/* ---- the command */

static p2p_status
predict(job *self)
{
    P2P_TRY(p2p_model_read(&self->model, self->model_path));
    P2P_TRY(p2p_model_read_rows(self->model, self->data_path, &self->data));
    self->info = p2p_model_describe(self->model);
    return p2p_model_predict(self->model, self->data, &self->predicted);
}

static int
report(const job *self)
{
    const p2p_status st = self->output != NULL ? write_table(self) : P2P_OK;
    int status = EXIT_OK;

    if (st != P2P_OK)
        status = command_failure(&predict_command, st);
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
        if (opt == OPTION_MODEL)
            self.model_path = model_file(optarg);
        else if (opt == OPTION_OUTPUT)
            self.output = optarg;
        else
            self.json = true;
    if (self.model_path == NULL)
        exit(command_usage_error(&predict_command, "--model is missing"));
    if (argc - optind != 1)
        exit(command_usage_error(&predict_command, "%d operands: expected one data file", argc - optind));
    self.data_path = argv[optind];
    command_protect(&predict_command, self.output);
    return self;
}

static int
run(int argc, char **argv)
{
    job self = read_arguments(argc, argv);
    const p2p_status st = predict(&self);
    int status;

    if (st == P2P_OK)
        status = report(&self);
    else
        status = command_failure(&predict_command, st);
    p2p_prediction_destroy(&self.predicted);
    p2p_data_destroy(&self.data);
    p2p_model_destroy(&self.model);
    return status;
}

static const command_option options[] = {
    OPTION_GROUP(GROUP_COMMON),
    { "model", OPTION_MODEL, "FILE",
      "model.json written by p2popt run, node or reference, or its folder (required)" },
    { "output", OPTION_OUTPUT, "FILE", "CSV file for the predictions [standard output]" },
    FORCE_OPTION,
    { "json", OPTION_JSON, NULL, "print one JSON object" },
    { NULL, 0, NULL, NULL },
};

const command predict_command = {
    .name = "predict",
    .summary = "Apply a model to new rows",
    .usage = "--model FILE [OPTION]... DATA",
    .options = options,
    .run = run,
    .examples = { { "Print a prediction for each row", "p2popt predict --model model.json sample:heart" },
                  { "Write the predictions to a file",
                    "p2popt predict --model model.json sample:heart --output predictions.csv" } },
    .operands = "FILE",
};
