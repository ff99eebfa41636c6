/* Lists the vectors whose products the sums of a study reveal. */
#include "core/base/fail.h"
#include "core/base/text.h"
#include "tables/study/study_site.h"

#include <stdlib.h>

typedef struct {
    const p2pi_study_site *site;
    p2pi_visit_vector *visit;
    void *user;
    p2p_status status; /* the first error */
    const char *model;
    double *inside, *level, *outcome, *product; /* over the rows of the file */
} vector_lister;

typedef struct {
    char s[512];
} vector_name;

static void
emit(vector_lister *self, p2pi_vector_role role, const char *name, const double *values)
{
    if (self->status == P2P_OK)
        self->status = self->visit(
            self->user, &(p2pi_study_vector){ .role = role, .model = self->model, .name = name, .values = values });
}

static void
spread(const vector_lister *self, double *out, const size_t *places, size_t rows, const double *values, size_t stride)
{
    memset(out, 0, self->site->file_rows * sizeof *out);
    for (size_t j = 0; j < rows; j++)
        out[places[j]] = values[j * stride];
}

/* Set `level` to 1 in the rows of `inside` that have level k, and return its name. */
static vector_name
mark_level(vector_lister *self, size_t column, size_t k)
{
    const p2pi_study_site *site = self->site;
    vector_name name = { "" };

    for (size_t j = 0; j < site->rows; j++)
        self->level[site->places[j]] =
            site->values[j * site->study->column_count + column] == (double)k ? self->inside[site->places[j]] : 0;
    p2pi_text_append(name.s, sizeof name.s, "%s=%s", site->study->columns[column].name,
                     site->levels[column].names[k]);
    return name;
}

static void
emit_outcome_by(vector_lister *self, const char *outcome, size_t column)
{
    for (size_t k = 0; k < self->site->levels[column].count; k++) {
        vector_name name = { "" };

        p2pi_text_append(name.s, sizeof name.s, "%s in %s", outcome, mark_level(self, column, k).s);
        for (size_t j = 0; j < self->site->file_rows; j++)
            self->product[j] = self->level[j] * self->outcome[j];
        emit(self, P2PI_VECTOR_OUTCOME, name.s, self->product);
    }
}

static void
emit_levels(vector_lister *self, size_t column, p2pi_vector_role role)
{
    for (size_t k = 0; k < self->site->levels[column].count; k++)
        emit(self, role, mark_level(self, column, k).s, self->level);
}

static void
list_model(vector_lister *self, const p2pi_study_model *m, const p2pi_design *d)
{
    const char *outcome = self->site->study->columns[m->outcome.column].name;

    self->model = m->name;
    for (size_t k = 0; k < d->terms; k++) {
        spread(self, self->product, d->places, d->rows, d->z + k, d->terms);
        emit(self, P2PI_VECTOR_TERM, d->names[k], self->product);
    }
    spread(self, self->product, d->places, d->rows, d->offsets, 1);
    emit(self, P2PI_VECTOR_TERM, "the offset", self->product);
    spread(self, self->inside, d->places, d->rows, d->z, d->terms);
    if (m->where != NULL)
        emit(self, P2PI_VECTOR_LEVEL, m->subgroup, self->inside);
    spread(self, self->outcome, d->places, d->rows, d->y, 1);
    emit(self, P2PI_VECTOR_OUTCOME, outcome, self->outcome);
    emit_levels(self, m->outcome.column, P2PI_VECTOR_LEVEL);
    for (const p2pi_formula_term *term = m->terms; term < m->terms + m->term_count; term++)
        for (size_t i = 0; i < term->count; i++) {
            if (term->count == 1)
                emit_levels(self, term->of[i].column, P2PI_VECTOR_LEVEL);
            if (term->count > 1 || m->is_robust)
                emit_outcome_by(self, outcome, term->of[i].column);
        }
}

/* The names of pooled levels leave the site also without Table 1. */
static void
list_table1(vector_lister *self)
{
    const p2pi_study_site *site = self->site;
    const p2pi_study *study = site->study;

    self->model = "table1";
    spread(self, self->inside, site->places, site->rows, &(const double){ 1 }, 0);
    if (study->has_table1)
        emit(self, P2PI_VECTOR_TERM, "(intercept)", self->inside);
    for (size_t i = 0; i < study->column_count; i++) {
        if (study->has_table1 || study->columns[i].kind == P2PI_DECLARED_POOLED)
            emit_levels(self, i, P2PI_VECTOR_LEVEL);
        if (!study->has_table1)
            continue;
        emit_levels(self, i, P2PI_VECTOR_TERM);
        if (study->columns[i].kind != P2PI_DECLARED_NUMBER)
            continue;
        spread(self, self->outcome, site->places, site->rows, site->values + i, study->column_count);
        emit(self, P2PI_VECTOR_OUTCOME, study->columns[i].name, self->outcome);
        if (study->groups != P2PI_NO_INDEX)
            emit_outcome_by(self, study->columns[i].name, study->groups);
    }
}

p2p_status
p2pi_study_site_vectors(const p2pi_study_site *site, p2pi_visit_vector *visit, void *user)
{
    const size_t n = site->file_rows;
    double *work = calloc(n, 4 * sizeof *work);
    vector_lister self;

    if (work == NULL)
        return p2pi_fail_memory("study", 4 * n * sizeof *work);
    self = (vector_lister){ .site = site,
                            .visit = visit,
                            .user = user,
                            .status = P2P_OK,
                            .model = "",
                            .inside = work,
                            .level = work + n,
                            .outcome = work + 2 * n,
                            .product = work + 3 * n };
    for (size_t i = 0; i < site->study->model_count; i++)
        list_model(&self, &site->study->models[i], &site->designs[i]);
    list_table1(&self);
    free(work);
    return self.status;
}
