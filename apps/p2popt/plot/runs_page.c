/* Shows finished runs on the web page, with their curves overlaid. */
#include "plot/runs_page.h"

#include "common/json_output.h"
#include "plot/curve_set.h"

#include <string.h>

enum { POINTS_MAX = 1024 };

static json_t *
point_json(const curve_sample *sample)
{
    json_t *point = json_pack("{s:o}", "missing", json_number(sample->missing));

    for (size_t q = 0; q < CURVE_QUANTITIES; q++)
        if (isfinite(sample->of[q]))
            json_object_set_new(point, curve_quantities[q].key, json_real(sample->of[q]));
    return point;
}

/* A long curve keeps evenly spaced points, and its last one. */
static json_t *
run_json(const curve *c, const char *label)
{
    const size_t stride = c->count / POINTS_MAX + 1;
    json_t *points = json_array(), *marks = json_array();

    for (size_t i = 0; i < c->count; i++) {
        const plot_event event = curve_event(c, i);

        if (i % stride == 0 || i + 1 == c->count)
            json_array_append_new(points, point_json(&c->samples[i]));
        if (event != PLOT_NO_EVENT)
            json_array_append_new(marks, json_pack("{s:s, s:o}", "event", plot_event_names[event], "point",
                                                   point_json(&c->samples[i])));
    }
    return json_pack("{s:o, s:b, s:o, s:o}", "label", json_text(label), "failed", c->has_failed, "points", points,
                     "marks", marks);
}

static size_t
first_repetition(const curve_set *set, size_t i)
{
    size_t first = 0;

    while (strcmp(set->curves[first].label, set->curves[i].label) != 0)
        first++;
    return first;
}

/* Repetitions share one label, as they share one curve in a picture. */
static size_t
labels_before(const curve_set *set, size_t end)
{
    size_t count = 0;

    for (size_t i = 0; i < end; i++)
        count += first_repetition(set, i) == i;
    return count;
}

static p2p_status
add_runs(json_t *list, const curve_set *set, run_list runs)
{
    if (set->count == 0 || set->of_compressors > 0)
        return p2p_fail(P2P_EINVAL, "--web: the input has %s: expected runs",
                        set->count == 0 ? "no curves" : "compressors");
    if (runs.label_count > 0 && runs.label_count != labels_before(set, set->count))
        return p2p_fail(P2P_EINVAL, "--legend: found %zu labels: expected %zu, one for each curve", runs.label_count,
                        labels_before(set, set->count));
    for (size_t i = 0; i < set->count; i++) {
        const char *label =
            runs.label_count > 0 ? runs.labels[labels_before(set, first_repetition(set, i))] : set->curves[i].label;

        if (json_array_append_new(list, run_json(&set->curves[i], label)) != 0)
            return p2p_fail(P2P_ENOMEM, "no memory for the curves");
    }
    return P2P_OK;
}

p2p_status
runs_page_serve(web_page *page, run_list runs)
{
    const dashboard_subject subject = { .command = "plot", .runs = json_array() };
    curve_set set = { 0 };
    p2p_status st = P2P_OK;

    for (size_t i = 0; i < runs.count && st == P2P_OK; i++)
        st = curve_set_read(&set, runs.paths[i], runs.count > 1);
    if (st == P2P_OK)
        st = add_runs(subject.runs, &set, runs);
    curve_set_clear(&set);
    if (st == P2P_OK)
        st = web_page_open(page, &subject, NULL, NULL);
    if (st == P2P_OK) {
        dashboard_end(page->board, "closed"); /* one event has everything */
        web_page_await_signal();
        web_page_close(page, "closed");
    }
    json_decref(subject.runs);
    return st;
}
