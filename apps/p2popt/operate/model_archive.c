/* The earlier models of continuous mode. See model_archive.h. */
#include "operate/model_archive.h"

#include "common/json_output.h"
#include "common/output_file.h"
#include "run/coefficient_table.h"

#include <ctype.h>
#include <dirent.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

/* A relative change of the objective beyond the error of a run with the automatic tolerance. */
static const double OBJECTIVE_NOISE = 1e-8;
static const char *const FILES[] = { "model.npz", COEFFICIENT_FILE, "model.json" };
enum { FILE_COUNT = sizeof FILES / sizeof *FILES };

typedef struct {
    char s[4800];
} path_text;

static path_text
path_of(const char *folder, const char *name)
{
    path_text path;

    snprintf(path.s, sizeof path.s, "%.4500s/%.255s", folder, name);
    return path;
}

json_t *
model_archive_load(const char *folder)
{
    const path_text path = path_of(folder, "model.json");

    return output_exists(path.s) ? json_load_file(path.s, 0, NULL) : NULL;
}

/* ---- the entries. Their numbers give the order, because the clock may be set back */

typedef struct {
    unsigned long number; /* 0: this is not the name of an entry */
    double time;          /* in seconds */
} entry_name;

/* Only differences of the times matter, so they are read as local times without daylight saving. */
static entry_name
parse_name(const char *name)
{
    unsigned long number = 0;
    struct tm t = { 0 };
    int len = 0;

    if (!isdigit((unsigned char)name[0]) ||
        sscanf(name, "%9lu-%4d%2d%2dT%2d%2d%2dZ%n", &number, &t.tm_year, &t.tm_mon, &t.tm_mday, &t.tm_hour, &t.tm_min,
               &t.tm_sec, &len) != 7 ||
        name[len] != '\0')
        return (entry_name){ 0 };
    t.tm_year -= 1900;
    t.tm_mon -= 1;
    return (entry_name){ number, (double)mktime(&t) };
}

static int
is_entry(const struct dirent *entry)
{
    return parse_name(entry->d_name).number > 0;
}

static int
newest_first(const struct dirent **a, const struct dirent **b)
{
    const unsigned long first = parse_name((*a)->d_name).number, second = parse_name((*b)->d_name).number;

    return (first < second) - (first > second);
}

typedef struct {
    struct dirent **of; /* newest first */
    size_t count;
} entry_list;

static void
drop(entry_list *self, size_t i)
{
    free(self->of[i]);
    memmove(&self->of[i], &self->of[i + 1], (--self->count - i) * sizeof *self->of);
}

/* A folder without a model takes no place. It remains if the operator has added a file to a removed entry. */
static entry_list
list_entries(const char *archive)
{
    entry_list list = { 0 };
    const int count = scandir(archive, &list.of, is_entry, newest_first);

    list.count = count > 0 ? (size_t)count : 0;
    for (size_t i = list.count; i-- > 0;)
        if (!output_exists(path_of(path_of(archive, list.of[i]->d_name).s, "model.json").s))
            drop(&list, i);
    return list;
}

static void
free_entries(entry_list *self)
{
    for (size_t i = 0; i < self->count; i++)
        free(self->of[i]);
    free(self->of);
}

static p2p_status
copy_files(p2p_save *save, const char *folder, const char *entry)
{
    for (size_t i = 0; i < FILE_COUNT; i++)
        P2P_TRY(p2p_save_copy(save, path_of(folder, FILES[i]).s, path_of(entry, FILES[i]).s));
    return P2P_OK;
}

static p2p_status
add_entry(const char *folder, const char *archive, unsigned long number, const char *time)
{
    char name[64];
    p2p_save save = { 0 };
    size_t len = (size_t)snprintf(name, sizeof name, "%06lu-", number);

    for (; *time != '\0' && len + 1 < sizeof name; time++) /* the basic format of ISO 8601, which has no colons */
        if (strchr("0123456789TZ", *time) != NULL)
            name[len++] = *time;
    name[len] = '\0';
    const path_text entry = path_of(archive, name);

    P2P_TRY(output_folder(entry.s));
    const p2p_status st = p2p_save_finish(&save, copy_files(&save, folder, entry.s));

    if (st != P2P_OK)
        rmdir(entry.s);
    return st;
}

/* An entry to which the operator has added a file keeps that. */
static void
remove_entry(const char *entry)
{
    for (size_t i = FILE_COUNT; i-- > 0;)
        unlink(path_of(entry, FILES[i]).s);
    rmdir(entry);
}

/* The seconds between entry i and the one before it in time. They are positive even if the clock was set back. */
static double
gap_before(const entry_list *list, size_t i)
{
    return 1 + fabs(parse_name(list->of[i]->d_name).time - parse_name(list->of[i + 1]->d_name).time);
}

/*
 * Returns the entry whose neighbours have the most similar ages, which leaves the ages evenly spaced on a logarithmic
 * scale. If the oldest entry went instead, a member that keeps changing its data could displace all good models within
 * minutes. Test: bounded_archive.
 */
static size_t
most_dispensable(const entry_list *list)
{
    size_t best = MODEL_ARCHIVE_RECENT;
    double age = 0, least = INFINITY; /* age: of entry i - 1 */

    for (size_t i = 1; i + 1 < list->count; i++) {
        const double newer_gap = gap_before(list, i - 1), hole = newer_gap + gap_before(list, i);

        if (i >= MODEL_ARCHIVE_RECENT && hole / age < least) {
            least = hole / age;
            best = i;
        }
        age += newer_gap;
    }
    return best;
}

static void
thin_out(const char *archive)
{
    entry_list list = list_entries(archive);

    while (list.count > MODEL_ARCHIVE_MAX) {
        const size_t i = most_dispensable(&list);

        remove_entry(path_of(archive, list.of[i]->d_name).s);
        drop(&list, i);
    }
    free_entries(&list);
}

/* ---- what counts as a change */

static bool
agree_in(const json_t *a, const json_t *b, const char *key)
{
    const json_t *first = json_object_get(a, key), *second = json_object_get(b, key);

    return first == second || json_equal(first, second);
}

static bool
have_same_rows(const json_t *a, const json_t *b)
{
    const json_t *first = json_object_get(a, "sites"), *second = json_object_get(b, "sites");
    bool are_same = json_array_size(first) == json_array_size(second);

    for (size_t i = 0; are_same && i < json_array_size(first); i++)
        are_same = agree_in(json_array_get(first, i), json_array_get(second, i), "rows") &&
                   agree_in(json_array_get(first, i), json_array_get(second, i), "contributed");
    return are_same;
}

/*
 * A site does not see the rows of the others, but the minimum of the objective shows a change of any value. Later
 * checks of the same data differ only within the tolerance. Without an objective, each other model counts.
 */
static bool
have_same_data(const json_t *a, const json_t *b)
{
    const double first = json_number_at(a, "objective"), second = json_number_at(b, "objective");
    const double bound = json_number_at(json_object_get(b, "verdict"), "tolerance");
    const char *measure = json_string_value(json_object_get(json_object_get(b, "verdict"), "measure"));
    const bool is_bounded =
        measure != NULL && strcmp(measure, p2p_measure_name(P2P_MEASURE_SUBOPTIMALITY_BOUND)) == 0;

    if (!have_same_rows(a, b) || !agree_in(a, b, "features"))
        return false;
    if (isnan(first) || isnan(second))
        return agree_in(a, b, "coefficients") && agree_in(a, b, "layers");
    return fabs(first - second) <= fmax(OBJECTIVE_NOISE * fabs(second), is_bounded ? bound : 0);
}

static p2p_status
add_if_new(const char *folder, const json_t *model, const char *time)
{
    const path_text archive = path_of(folder, "models");
    entry_list list = list_entries(archive.s);
    json_t *newest = list.count > 0 ? model_archive_load(path_of(archive.s, list.of[0]->d_name).s) : NULL;
    const bool is_new = newest == NULL || !have_same_data(model, newest);
    const unsigned long number = 1 + (list.count > 0 ? parse_name(list.of[0]->d_name).number : 0);

    free_entries(&list);
    json_decref(newest);
    if (!is_new)
        return P2P_OK;
    P2P_TRY(add_entry(folder, archive.s, number, time));
    thin_out(archive.s);
    return P2P_OK;
}

p2p_status
model_archive_update(const char *folder)
{
    json_t *model = model_archive_load(folder);
    const char *time = json_string_value(json_object_get(json_object_get(model, "check"), "time"));
    const p2p_status st = time != NULL ? add_if_new(folder, model, time) : P2P_OK;

    json_decref(model);
    return st;
}
