/*
 * Uses the step model to search for the best grouping of layers into messages and the best compressor for each layer.
 */
#include "plan/plan_search.h"

#include <math.h>
#include <string.h>

/* ---- one compressor for all */

static void
time_plan(step_plan *plan, const step_job *job, const step_network *net)
{
    plan->seconds = step_time(job, plan->groups, plan->count, net, &plan->load);
}

void
plan_by_layer(step_plan *out, const step_job *job, const step_compressor *c, const step_network *net)
{
    plan_by_buckets(out, job, c, 0, INFINITY, net);
}

void
plan_by_buckets(step_plan *out, const step_job *job, const step_compressor *c, double most, double timeout,
                const step_network *net)
{
    double size = INFINITY, age = 0;

    out->count = 0;
    for (size_t i = 0; i < job->count; i++) {
        size += job->layers[i].entries;
        age += job->layers[i].gap;
        if (size > most || age > timeout) {
            size = job->layers[i].entries;
            age = 0;
            out->groups[out->count++] = (step_group){ .first = i, .compressor = c };
        }
        out->groups[out->count - 1].count++;
    }
    time_plan(out, job, net);
}

/* Groups end where the next one begins: cut[0] = 0 < cut[1] < ... < cut[count] = layers. */
typedef struct {
    const step_job *job;
    const step_compressor *compressor;
    const step_network *net;
    size_t cut[PLAN_GROUPS_MAX + 1], count;
    double seconds;
} grouping;

static double
time_grouping(const grouping *g, step_load *load, step_group *groups)
{
    for (size_t i = 0; i < g->count; i++)
        groups[i] =
            (step_group){ .first = g->cut[i], .count = g->cut[i + 1] - g->cut[i], .compressor = g->compressor };
    return step_time(g->job, groups, g->count, g->net, load);
}

static double
time_with_cut(grouping *g, size_t which, size_t at)
{
    step_group groups[PLAN_GROUPS_MAX];

    g->cut[which] = at;
    return time_grouping(g, NULL, groups);
}

/*
 * Put one cut where the time is least between its neighbours: one valley, so by halving; then a look to both sides.
 */
static void
place(grouping *g, size_t which)
{
    const size_t least = g->cut[which - 1] + 1, most = g->cut[which + 1] - 1;
    size_t low = least, high = most, best;

    while (low < high) {
        const size_t middle = (low + high) / 2;

        if (time_with_cut(g, which, middle) > time_with_cut(g, which, middle + 1))
            low = middle + 1;
        else
            high = middle;
    }
    best = low;
    g->seconds = time_with_cut(g, which, best);
    for (size_t at = low > least ? low - 1 : low; at <= most && at <= low + 1; at++) {
        const double seconds = time_with_cut(g, which, at);

        if (seconds < g->seconds) {
            g->seconds = seconds;
            best = at;
        }
    }
    g->cut[which] = best;
}

/*
 * A cut more, first within group `within`, then all of them again until none moves. Returns false if there is no
 * space.
 */
static bool
add_cut(grouping *g, size_t within)
{
    double before;

    if (g->cut[within + 1] - g->cut[within] < 2)
        return false;
    memmove(&g->cut[within + 2], &g->cut[within + 1], (g->count - within) * sizeof *g->cut);
    g->count++;
    place(g, within + 1);
    do {
        before = g->seconds;
        for (size_t i = 1; i < g->count; i++)
            place(g, i);
    } while (g->seconds < before);
    return true;
}

void
plan_by_groups(step_plan *out, const step_job *job, const step_compressor *c, const step_network *net)
{
    const double gain = 0.05;
    const size_t most = job->together ? 1 : PLAN_GROUPS_MAX;
    grouping best = { .job = job, .compressor = c, .net = net, .cut = { 0, job->count }, .count = 1 };
    double before;

    best.seconds = time_grouping(&best, NULL, out->groups);
    do {
        const grouping old = best;

        before = best.seconds;
        for (size_t within = 0; old.count < most && within < old.count; within++) {
            grouping more = old;

            if (add_cut(&more, within) && more.seconds < best.seconds)
                best = more;
        }
    } while (best.seconds < before * (1 - gain));
    out->count = best.count;
    out->seconds = time_grouping(&best, &out->load, out->groups);
}

/* ---- a compressor for each layer */

typedef struct {
    step_plan *plan;
    const step_job *job;
    const step_network *net;
    const step_compressor *compressors;
    size_t count;
} plan_choice;

/* Keep a change of one layer if the step becomes shorter by more than rounding. */
static bool
try_layer(plan_choice *c, size_t layer, const step_compressor *compressor, bool second_thread)
{
    step_group *g = &c->plan->groups[layer];
    const step_group old = *g;
    step_load load;
    double seconds;

    g->compressor = compressor;
    g->second_thread = second_thread;
    seconds = step_time(c->job, c->plan->groups, c->plan->count, c->net, &load);
    if (seconds < c->plan->seconds * (1 - 1e-9)) {
        c->plan->seconds = seconds;
        c->plan->load = load;
        return true;
    }
    *g = old;
    return false;
}

/* The first layer after which the network is never idle: what ends before is hidden anyway. */
static size_t
last_idle(const plan_choice *c)
{
    double now = 0, network = 0;
    size_t first = 0;

    for (size_t i = 0; i < c->job->count; i++) {
        now += c->job->layers[i].gap;
        if (now >= network)
            first = i;
        network = fmax(network, now) + step_transfer(c->compressors, c->job->layers[i].entries, c->net);
    }
    return first;
}

/*
 * The largest layer after `before` in the order by falling size, the later of equal ones first; count: there is none.
 */
static size_t
next_by_size(const step_job *job, size_t before, size_t from)
{
    size_t next = job->count;

    for (size_t i = job->count; i-- > from;) {
        const double size = job->layers[i].entries;

        if (before < job->count &&
            (size > job->layers[before].entries || (size == job->layers[before].entries && i >= before)))
            continue;
        if (next == job->count || size > job->layers[next].entries)
            next = i;
    }
    return next;
}

/* Move the earliest compressed layers of one size to the second thread, as many as help. */
static void
move_class(plan_choice *c, double entries)
{
    step_group *groups = c->plan->groups;
    size_t best = 0, moved = 0;

    for (size_t i = 0; i < c->plan->count; i++) {
        step_load load;
        double seconds;

        if (c->job->layers[i].entries != entries || groups[i].compressor == c->compressors)
            continue;
        groups[i].second_thread = true;
        moved = i + 1;
        seconds = step_time(c->job, groups, c->plan->count, c->net, &load);
        if (seconds < c->plan->seconds) {
            c->plan->seconds = seconds;
            c->plan->load = load;
            best = i + 1;
        }
    }
    for (size_t i = best; i < moved; i++)
        if (c->job->layers[i].entries == entries)
            groups[i].second_thread = false;
}

void
plan_by_choice(step_plan *out, const step_job *job, const step_compressor *compressors, size_t count,
               bool second_thread, const step_network *net)
{
    plan_choice c = { .plan = out, .job = job, .net = net, .compressors = compressors, .count = count };
    double size = -1;
    size_t from;
    int better;

    plan_by_layer(out, job, &compressors[0], net);
    from = last_idle(&c);
    for (size_t i = next_by_size(job, job->count, from); i < job->count; i = next_by_size(job, i, from))
        for (size_t k = 1; k < count; k++)
            try_layer(&c, i, &compressors[k], false);
    for (size_t i = next_by_size(job, job->count, 0); second_thread && i < job->count; i = next_by_size(job, i, 0)) {
        if (job->layers[i].entries != size)
            move_class(&c, job->layers[i].entries);
        size = job->layers[i].entries;
    }
    do {
        better = 0;
        for (size_t i = 0; i < job->count; i++)
            for (size_t k = 0; k < count; k++)
                for (int thread = 0; thread <= (second_thread && k > 0); thread++)
                    better |= try_layer(&c, i, &compressors[k], thread);
    } while (better);
    time_plan(out, job, net);
}

/* ---- how much compression is enough */

/* The fraction of the speed without a network if nothing but the bytes of `plain` shrank. */
static double
share_at(const step_plan *layout, const step_job *job, const step_compressor *plain, double ratio,
         const step_network *net)
{
    const step_compressor free = { .pattern = plain->pattern, .bytes.each = plain->bytes.each / ratio };
    double seconds;

    for (size_t i = 0; i < layout->count; i++)
        layout->groups[i].compressor = &free;
    seconds = step_time(job, layout->groups, layout->count, net, NULL);
    for (size_t i = 0; i < layout->count; i++)
        layout->groups[i].compressor = plain;
    return step_alone(job) / seconds;
}

double
plan_ratio_needed(const step_plan *layout, const step_job *job, const step_compressor *plain, double share,
                  const step_network *net)
{
    double low = 1, high = 1e6;

    if (share_at(layout, job, plain, low, net) >= share)
        return low;
    if (share_at(layout, job, plain, high, net) < share)
        return INFINITY;
    while (high > low * (1 + 1e-12)) {
        const double middle = sqrt(low * high);

        if (share_at(layout, job, plain, middle, net) < share)
            low = middle;
        else
            high = middle;
    }
    return high;
}
