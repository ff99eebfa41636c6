#include "tables/study/empty_levels.h"

#include "tables/study/study_terms.h"

#include <stdbool.h>

/* Only one site adds to the entry of a site, so it can also give the reason. */
enum { HAS_ROWS = 1, HAS_ONE_OUTCOME = -1 };

static size_t
entries_of(const p2pi_study_site *site, const p2pi_study_model *m, size_t column)
{
    return column != m->outcome.column && p2pi_model_has_column(m, column) ? site->levels[column].count : 0;
}

size_t
p2pi_empty_levels_count(const p2pi_study_site *site)
{
    size_t count = 0;

    for (size_t model = 0; model < site->study->model_count; model++)
        for (size_t i = 0; i < site->study->column_count; i++)
            count += entries_of(site, &site->study->models[model], i);
    return count;
}

static bool
has_infinite_site(const p2pi_study_site *site, size_t model)
{
    const p2pi_design *d = &site->designs[model];
    double sum = 0;

    if (!p2pi_model_has_site(site->study, &site->study->models[model]) || d->family == P2PI_LINEAR)
        return false;
    for (size_t j = 0; j < d->rows; j++)
        sum += d->y[j];
    return sum == 0 || (d->family == P2PI_LOGISTIC && sum == (double)d->rows);
}

void
p2pi_empty_levels_fill(const p2pi_study_site *site, double *share)
{
    const p2pi_study *study = site->study;

    for (size_t model = 0; model < study->model_count; model++) {
        const p2pi_study_model *m = &study->models[model];
        const bool is_infinite = has_infinite_site(site, model);

        for (size_t i = 0; i < study->column_count; i++) {
            const size_t entries = entries_of(site, m, i);

            for (size_t j = 0; j < site->rows && entries > 0; j++) {
                const double *row = site->values + j * study->column_count;

                if (p2pi_conditions_hold(m->where, row) &&
                    (!is_infinite || study->columns[i].kind == P2PI_DECLARED_SITE))
                    share[(size_t)row[i]] = is_infinite ? HAS_ONE_OUTCOME : HAS_ROWS;
            }
            share += entries;
        }
    }
}

static p2p_status
keep_levels(p2pi_level_names *levels, const double *sums, p2pi_arena *arena)
{
    const char **names = p2pi_arena_array(arena, levels->count, sizeof *names);
    size_t *numbers = p2pi_arena_array(arena, levels->count, sizeof *numbers);
    bool *is_infinite = p2pi_arena_array(arena, levels->count, sizeof *is_infinite);
    size_t count = 0;

    if (names == NULL || numbers == NULL || is_infinite == NULL)
        return P2P_ENOMEM;
    for (size_t k = 0; k < levels->count; k++) {
        is_infinite[k] = sums[k] == HAS_ONE_OUTCOME;
        if (sums[k] >= HAS_ROWS) {
            names[count] = levels->names[k];
            numbers[count++] = k;
        }
    }
    *levels = (p2pi_level_names){ .count = count, .names = names, .numbers = numbers, .is_infinite = is_infinite };
    return P2P_OK;
}

p2p_status
p2pi_empty_levels_use(p2pi_study_site *site, const double *sums)
{
    const p2pi_study *study = site->study;
    p2pi_level_names *kept = p2pi_arena_array(site->arena, study->model_count, study->column_count * sizeof *kept);

    if (kept == NULL)
        return P2P_ENOMEM;
    site->kept = kept;
    for (const p2pi_study_model *m = study->models; m < study->models + study->model_count; m++)
        for (size_t i = 0; i < study->column_count; i++, kept++) {
            *kept = site->levels[i];
            if (entries_of(site, m, i) > 0 && keep_levels(kept, sums, site->arena) != P2P_OK)
                return P2P_ENOMEM;
            sums += entries_of(site, m, i);
        }
    return p2pi_study_terms_make(site);
}
