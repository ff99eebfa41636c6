/* Reads curves from the output of the run, node, sweep and compress commands. */
#include "plot/curve_set.h"

#include "common/json_number.h"
#include "common/sweep_table.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

const quantity_names curve_quantities[CURVE_QUANTITIES] = {
    { "rounds", "round", "", "Rounds", false },
    { "bits", "bits_per_node", "bits_sent", "Payload per node", false },
    { "bytes", "bytes_per_node", "bytes_sent", "Traffic per node", false },
    { "seconds", "seconds", "", "Time (s)", false },
    { "gap", "gap", "", "Suboptimality", true },
    { "loss", "objective", "local_objective", "Loss", false },
    { "error", "error", "", "Relative squared error", true },
    { "consensus", "consensus_distance", "", "Consensus distance", true },
    { "bound", "optimality", "", "Bound on the suboptimality", true },
    { "accuracy", "accuracy", "", "Accuracy", false },
    { "validation-loss", "validation_loss", "", "Validation loss", false },
    { "validation-accuracy", "validation_accuracy", "", "Validation accuracy", false },
};

enum { LABEL_SIZE = CURVE_LABEL_SIZE, PATH_SIZE = 4400 };

/* ---- the set */

void
curve_set_clear(curve_set *self)
{
    for (size_t i = 0; i < self->count; i++)
        free(self->curves[i].samples);
    free(self->curves);
}

plot_event
curve_event(const curve *self, size_t i)
{
    return plot_event_between(i > 0 ? self->samples[i - 1].missing : 0, self->samples[i].missing);
}

/* A label that is too long is cut. */
static void
append(char label[LABEL_SIZE], const char *text)
{
    const size_t used = strlen(label), length = strnlen(text, LABEL_SIZE - 1 - used);

    memcpy(label + used, text, length);
    label[used + length] = '\0';
}

static curve *
add_curve(curve_set *self, const char *label)
{
    curve *curves = realloc(self->curves, (self->count + 1) * sizeof *curves);

    if (curves == NULL)
        return NULL;
    self->curves = curves;
    curves[self->count] = (curve){ .samples = NULL };
    append(curves[self->count].label, label);
    append(curves[self->count].keys.colour, label);
    return &curves[self->count++];
}

/* The space doubles whenever the count is a power of two. */
static p2p_status
add_sample(curve *c, curve_sample sample)
{
    curve_sample *samples = c != NULL ? c->samples : NULL;

    if (c != NULL && (c->count & (c->count - 1)) == 0)
        samples = realloc(samples, (2 * c->count + 1) * sizeof *samples);
    if (samples == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for the curves");
    c->samples = samples;
    samples[c->count++] = sample;
    return P2P_OK;
}

/* The keys in the histories of 0.6.0 to 0.10.0, where they differ from today's. */
static const char *const early_keys[CURVE_QUANTITIES] = {
    [CURVE_BITS] = "payload_bits",
    [CURVE_BYTES] = "bytes_out",
    [CURVE_LOSS] = "value",
    [CURVE_BOUND] = "residual",
    [CURVE_VALIDATION_LOSS] = "validation_value",
};

static curve_sample
sample_of(const json_t *object)
{
    curve_sample sample = { .missing = json_number_at(object, "missing") };

    for (size_t q = 0; q < CURVE_QUANTITIES; q++) {
        if (isnan(sample.of[q] = json_number_at(object, curve_quantities[q].key)))
            sample.of[q] = json_number_at(object, curve_quantities[q].own_key);
        if (isnan(sample.of[q]) && early_keys[q] != NULL)
            sample.of[q] = json_number_at(object, early_keys[q]);
    }
    return sample;
}

/* ---- files */

typedef struct {
    const char *path, *prefix; /* prefix: of the labels of a file with several curves */
    FILE *file;
    char *line; /* without its end */
    size_t capacity, number;
} input;

static bool
next_line(input *in)
{
    if (getline(&in->line, &in->capacity, in->file) < 0)
        return false;
    in->line[strcspn(in->line, "\r\n")] = '\0';
    in->number++;
    return true;
}

/* Also reads the first line. */
static p2p_status
open_input(input *in)
{
    if ((in->file = strcmp(in->path, "-") == 0 ? stdin : fopen(in->path, "re")) == NULL)
        return p2p_fail(P2P_EIO, "%s: %s", in->path, strerror(errno));
    return next_line(in) ? P2P_OK : p2p_fail(P2P_EPARSE, "%s: the file is empty: expected results", in->path);
}

static p2p_status
close_input(input *in, p2p_status st)
{
    if (in->file != NULL && ferror(in->file))
        st = p2p_fail(P2P_EIO, "%s: the file cannot be read after line %zu", in->path, in->number);
    if (in->file != NULL && in->file != stdin)
        fclose(in->file);
    free(in->line);
    return st;
}

/* ---- runs */

static bool
is_of_failed_run(const char *path)
{
    return fnmatch("*.jsonl.failed", path, 0) == 0;
}

static p2p_status
read_rounds(curve_set *self, input *in, const char *label)
{
    curve *c = add_curve(self, label);

    do {
        json_t *object = json_loads(in->line, 0, NULL);
        const curve_sample sample = sample_of(object);

        json_decref(object);
        if (isnan(sample.of[CURVE_ROUNDS]))
            return p2p_fail(P2P_EPARSE, "%s:%zu: expected a line of run.jsonl%s", in->path, in->number,
                            in->number == 1 ? ", a table from sweep, or the output of compress --compare --json"
                                            : "");
        P2P_TRY(add_sample(c, sample));
    } while (next_line(in));
    c->has_failed = is_of_failed_run(in->path);
    return P2P_OK;
}

static p2p_status
read_run(curve_set *self, const char *path, const char *label)
{
    input in = { .path = path };
    p2p_status st = open_input(&in);

    if (st == P2P_OK)
        st = read_rounds(self, &in, label);
    return close_input(&in, st);
}

static int
has_rounds(const struct dirent *file)
{
    return fnmatch("run.jsonl*", file->d_name, 0) == 0 || fnmatch("node-*.jsonl*", file->d_name, 0) == 0;
}

static p2p_status
read_folder(curve_set *self, const char *folder)
{
    struct dirent **files = NULL;
    const int count = scandir(folder, &files, has_rounds, alphasort);
    const int length = (int)strlen(folder) - (folder[strlen(folder) - 1] == '/');
    p2p_status st =
        count > 0 ? P2P_OK : p2p_fail(P2P_EIO, "%s: expected a folder with run.jsonl or node-I.jsonl", folder);
    char path[PATH_SIZE], label[PATH_SIZE];

    snprintf(label, sizeof label, "%.*s%s", length, folder,
             count == 1 && is_of_failed_run(files[0]->d_name) ? " (failed)" : "");
    for (int i = 0; i < count; i++) {
        snprintf(path, sizeof path, "%.*s/%s", length, folder, files[i]->d_name);
        if (st == P2P_OK)
            st = read_run(self, path, count == 1 ? label : path);
        free(files[i]);
    }
    free(files);
    return st;
}

/* ---- sweeps */

static bool
is_column(const char *columns, const char *name)
{
    return name != NULL && strncmp(columns, name, strlen(name)) == 0 && columns[strlen(name)] == '\t';
}

static void
append_item(char list[LABEL_SIZE], const char *text)
{
    append(list, *list != '\0' ? ", " : "");
    append(list, text);
}

/* Label a row by its settings except the seed, and cut it after them. Returns false if the row is too short. */
static bool
label_row(curve *c, const char *panels, const char *columns, char *row)
{
    char text[LABEL_SIZE];

    while (!is_column(columns, "end")) {
        const int name = (int)strcspn(columns, "\t"), value = (int)strcspn(row, "\t");
        const char *cell = table_cell_text(row);
        const bool is_spec = is_column(columns, "method") || is_column(columns, "compressor");

        if (columns[name] == '\0' || row[value] == '\0')
            return false;
        snprintf(text, sizeof text, "%.*s%s%.*s", is_spec ? 0 : name, columns, is_spec ? "" : " ",
                 (int)strcspn(cell, "\t"), cell);
        if (is_column(columns, panels))
            append(c->keys.panel, text);
        else if (!is_column(columns, "seed")) {
            append_item(c->label, text);
            append_item(*c->keys.colour == '\0' ? c->keys.colour : c->keys.dash, text);
        }
        columns += name + 1;
        row += value + 1;
    }
    *row = '\0';
    return true;
}

static p2p_status
read_row(curve_set *self, input *in, const char *columns)
{
    curve row = { .count = 0 };
    char path[PATH_SIZE];

    append(row.label, in->prefix);
    if (!label_row(&row, self->panels, columns, in->line))
        return p2p_fail(P2P_EPARSE, "%s:%zu: expected a row of a table from sweep", in->path, in->number);
    if (*in->prefix != '\0')
        append_item(*row.keys.colour == '\0' ? row.keys.colour : row.keys.dash, in->prefix);
    snprintf(path, sizeof path, "%s/run.jsonl.failed", table_folder(in->path, in->line).s);
    if (access(path, F_OK) == 0)
        append(row.label, *row.label != '\0' ? " (failed)" : "failed");
    else
        *strrchr(path, '.') = '\0';
    if (access(path, F_OK) != 0) {
        fprintf(stderr, "p2popt plot: notice: %s:%zu: skipping this row because %s is missing\n", in->path,
                in->number, path);
        return P2P_OK;
    }
    P2P_TRY(read_run(self, path, *row.label != '\0' ? row.label : in->path));
    self->curves[self->count - 1].keys = row.keys;
    return P2P_OK;
}

static p2p_status
check_panels(const char *panels, const char *path, const char *columns)
{
    char known[LABEL_SIZE] = "", name[LABEL_SIZE];

    for (size_t length; columns[length = strcspn(columns, "\t")] != '\0' && !is_column(columns, "end");) {
        if (is_column(columns, panels))
            return P2P_OK;
        snprintf(name, sizeof name, "%.*s", (int)length, columns);
        append_item(known, name);
        columns += length + 1;
    }
    return p2p_fail(P2P_EINVAL, "--panels %.80s: expected a setting that varies in %s: %s", panels, path,
                    *known != '\0' ? known : "it has none");
}

static p2p_status
read_sweep(curve_set *self, input *in)
{
    char *columns = strdup(next_line(in) ? in->line : "");
    p2p_status st = columns != NULL ? P2P_OK : p2p_fail(P2P_ENOMEM, "%s: no memory for a line", in->path);

    if (st == P2P_OK && self->panels != NULL)
        st = check_panels(self->panels, in->path, columns);
    while (st == P2P_OK && next_line(in))
        st = read_row(self, in, columns);
    free(columns);
    return st;
}

/* ---- compressors */

/* Specs that differ only in their numbers form one curve: "topk:k=1%+qinf:bits=4" is a point of "topk+qinf". */
static void
append_family(char label[LABEL_SIZE], const char *spec)
{
    for (bool first = true; *spec != '\0';) {
        const size_t length = 1 + strcspn(spec + 1, ":,+)"), key = strcspn(spec, "=");
        const bool option = *spec == ':' || *spec == ',';
        char word[LABEL_SIZE];

        first |= *spec == ':';
        snprintf(word, sizeof word, "%c%.*s", option && first ? ':' : *spec, (int)length - 1, spec + 1);
        if (!option || key >= length || strspn(spec + key + 1, "0123456789.-") == 0) {
            append(label, word);
            first = false;
        }
        spec += length;
    }
}

static p2p_status
add_compressor(curve_set *self, const char *prefix, const json_t *result, double gigabytes)
{
    const char *spec = json_string_value(json_object_get(result, "compressor"));
    curve_sample sample = sample_of(result);
    char label[LABEL_SIZE] = "";

    append(label, prefix);
    append(label, *prefix != '\0' ? ", " : "");
    append_family(label, spec != NULL ? spec : "");
    sample.of[CURVE_BITS] = json_number_at(result, "bits_lean");
    sample.of[CURVE_SECONDS] =
        gigabytes / json_number_at(result, "encode") + gigabytes / json_number_at(result, "decode");
    for (size_t i = 0; i < self->count; i++)
        if (strcmp(self->curves[i].label, label) == 0)
            return add_sample(&self->curves[i], sample);
    self->of_compressors++;
    return add_sample(add_curve(self, label), sample);
}

static p2p_status
read_json(curve_set *self, input *in)
{
    json_t *first = json_loads(in->line, 0, NULL), *results = NULL;
    const char *type = "";
    double dim = 0;
    const bool compares =
        json_unpack(first, "{s:F, s:s, s:o}", "dim", &dim, "dtype", &type, "results", &results) == 0;
    p2p_status st = compares ? P2P_OK : read_rounds(self, in, in->path);

    for (size_t i = 0; i < json_array_size(results) && st == P2P_OK; i++)
        st = add_compressor(self, in->prefix, json_array_get(results, i),
                            dim * (strcmp(type, "f32") == 0 ? 4e-9 : 8e-9));
    json_decref(first);
    return st;
}

p2p_status
curve_set_read(curve_set *self, const char *path, bool several)
{
    input in = { .path = path, .prefix = several ? path : "" };
    struct stat about;
    p2p_status st;

    if (stat(path, &about) == 0 && S_ISDIR(about.st_mode))
        return read_folder(self, path);
    st = open_input(&in);
    if (st == P2P_OK)
        st = in.line[0] == '#' ? read_sweep(self, &in) : read_json(self, &in);
    return close_input(&in, st);
}
