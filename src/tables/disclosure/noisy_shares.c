/*
 * Adds noise to a site's contributions to a study. Without it, even a passive member could solve the recorded sums
 * for all rows of a rare level.
 *
 * Let w be the row weights of a matrix, and R'R = Z' diag(w) Z. The noise is
 *
 *     loss      0.01 s^2 e
 *     gradient  0.01 s R'e                    about 0.01 standard errors of a fit to this site alone
 *     matrix    0.01 R'(E + E')R / sqrt(2)    about 1 % in each direction
 *
 * where e and E have standard normal entries, and s is the residual standard deviation for a linear model and about 1
 * otherwise.
 */
#include "core/base/numeric/double_vectors.h"
#include "tables/disclosure/disclosure_control.h"
#include "tables/disclosure/leverages.h"
#include "tables/statistics/triangular.h"

#include <math.h>
#include <sodium.h>

static const double noise_level = 0.01;

typedef struct {
    const p2pi_design *design;
    const p2pi_protected_table *table;
    p2pi_arena *arena;
    double *scores, *residuals, *weights; /* the work of tables/study/design.h */
    double *column;                       /* an entry for each row */
    double *factor;                       /* R */
    double *noise;                        /* the symmetric terms x terms matrix, then e */
    double *left, *right;                 /* an entry for each term */
} tested_point;

static double
total(const tested_point *self, const double *values)
{
    double sum = 0;

    for (size_t j = 0; values != NULL && j < self->design->rows; j++)
        sum += values[j];
    return sum;
}

/* ---- the noise */

/* The transform of Box and Muller. */
static void
draw_noise(const p2pi_table_record *record, const p2pi_question *question, size_t count, double *noise)
{
    for (uint64_t i = 0; i < count; i++) {
        uint64_t words[2];

        p2pi_table_record_draw(record, question, i, words);
        noise[i] = noise_level * sqrt(-2 * log(ldexp((double)(words[0] >> 11) + 1, -53))) *
                   cos(2 * M_PI * ldexp((double)(words[1] >> 11), -53));
    }
}

static void
make_symmetric(size_t n, double *e)
{
    for (size_t k = 0; k < n; k++)
        for (size_t i = 0; i <= k; i++)
            e[i * n + k] = e[k * n + i] = (e[i * n + k] + e[k * n + i]) / M_SQRT2;
}

/* The study and model names are not part of the query, so renaming them cannot produce fresh noise. */
static p2pi_question
question_of(const p2pi_design *d, const double *x, const double *inverse)
{
    const uint64_t head[] = { d->family, d->rows, d->terms, inverse != NULL };
    const struct {
        const double *values;
        size_t count;
    } parts[] = { { x, d->terms },   { inverse, d->terms * d->terms }, { d->z, d->rows * d->terms },
                  { d->y, d->rows }, { d->offsets, d->rows },          { d->times, d->rows } };
    crypto_generichash_state hash;
    p2pi_question question;

    crypto_generichash_init(&hash, NULL, 0, sizeof question.digest);
    crypto_generichash_update(&hash, (const uint8_t *)head, sizeof head);
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++)
        if (parts[i].values != NULL)
            crypto_generichash_update(&hash, (const uint8_t *)parts[i].values, parts[i].count * sizeof(double));
    crypto_generichash_final(&hash, question.digest, sizeof question.digest);
    return question;
}

/* ---- the test of a point */

static bool
is_accepted(const tested_point *self, size_t row)
{
    return self->table->is_accepted != NULL && self->table->is_accepted[self->design->places[row]];
}

/* Give each accepted row the mean score of the other rows, so that it cannot make a point fit badly. */
static void
level_accepted_scores(const tested_point *self)
{
    const p2pi_design *d = self->design;
    double sum = 0, others = 0;

    for (size_t j = 0; j < d->rows; j++)
        if (!is_accepted(self, j)) {
            sum += self->scores[j] - d->offsets[j];
            others++;
        }
    for (size_t j = 0; j < d->rows; j++)
        if (is_accepted(self, j))
            self->scores[j] = d->offsets[j] + sum / fmax(others, 1);
}

static double
shift_column(const tested_point *self, double shift)
{
    for (size_t j = 0; j < self->design->rows; j++)
        self->column[j] += shift;
    return p2pi_design_loss(self->design, self->column, self->residuals, self->weights);
}

/* The loss with the intercept that fits this site. scores may be NULL. */
static double
least_loss(const tested_point *self, const double *scores)
{
    const p2pi_design *d = self->design;
    const double events = total(self, d->y), rows = (double)d->rows;
    double loss;

    for (size_t j = 0; j < d->rows; j++)
        self->column[j] = scores != NULL ? scores[j] : 0;
    loss = shift_column(self, -total(self, scores) / rows);
    if (d->family == P2PI_POISSON)
        return shift_column(self, log(events / total(self, self->weights)));
    if (d->family == P2PI_LOGISTIC)
        loss = shift_column(self, log((events + 0.01) / (rows - events + 0.01)));
    for (int i = 0; i < 4 && d->family == P2PI_LOGISTIC; i++) {
        const double step = -total(self, self->residuals) / (total(self, self->weights) + 1e-9);

        loss = shift_column(self, fmin(2, fmax(-2, step)));
    }
    return loss;
}

/*
 * A steep point fits badly. A score without an effect at this site costs about half its variance for each unit of
 * weight. The allowance is for a standard deviation of about 3, which a strong effect at the other sites can give.
 * Only the exposure of counts may fit worse than no score.
 */
static bool
fits_badly(const tested_point *self, const double *x)
{
    const p2pi_design *d = self->design;
    double allowed;

    if (d->family == P2PI_LINEAR || (d->family != P2PI_LOGISTIC && total(self, d->y) == 0))
        return false;
    allowed = least_loss(self, d->family == P2PI_POISSON ? d->offsets : NULL);
    allowed += 10 + 4 * total(self, self->weights);
    p2pi_design_scores(d, x, self->scores);
    level_accepted_scores(self);
    return !(least_loss(self, self->scores) <= allowed);
}

static p2p_status
refuse_row(const p2pi_design *d, size_t row, size_t term, const char *sum)
{
    return p2p_fail(
        P2P_EREFUSED,
        "row %zu stands out with \"%.100s\" in the %s of %.40s: if the model gets no result, try "
        "`accept_findings`, or ask for a model without this term, or with log() or cuts for extreme values",
        d->places[row] + 1, d->names[term], sum, d->name);
}

/*
 * Find R for the present weights. A Cox model does not depend on the origin of a term, so its R has no part of the
 * intercept. With a row as the origin, a constant term gets exact zeros, as in the share.
 */
static p2p_status
factorise(const tested_point *self, int tests_rows)
{
    const p2pi_design *d = self->design;
    const bool is_cox = d->family == P2PI_COX;
    p2pi_leverages leverages = { .arena = self->arena, .rows = d->rows };

    memset(self->factor, 0, p2pi_triangle(d->terms) * sizeof *self->factor);
    for (size_t k = 0; k < d->terms; k++) {
        const double origin = is_cox && k > 0 ? d->z[k] : 0;

        for (size_t j = 0; j < d->rows; j++)
            self->column[j] = sqrt(fmax(self->weights[j], 0)) * (d->z[j * d->terms + k] - origin);
        P2P_TRY(p2pi_leverages_add(&leverages, self->column, self->factor));
        for (size_t j = 0; j < d->rows && tests_rows; j++)
            if (p2pi_stands_out(&leverages, j) && !is_accepted(self, j))
                return refuse_row(d, j, k, "Hessian");
        if (is_cox)
            self->factor[p2pi_triangle(k)] = 0;
    }
    return P2P_OK;
}

static p2p_status
allocate(tested_point *self)
{
    const size_t rows = self->design->rows, n = self->design->terms;

    P2P_TRY(p2pi_arena_new(&self->arena));
    self->scores = p2pi_arena_array(self->arena, p2pi_design_work(self->design), sizeof(double));
    self->column = p2pi_arena_array(self->arena, rows, sizeof(double));
    self->factor = p2pi_arena_array(self->arena, p2pi_triangle(n), sizeof(double));
    self->noise = p2pi_arena_array(self->arena, n * n + n + 1, sizeof(double));
    self->left = p2pi_arena_array(self->arena, n, sizeof(double));
    self->right = p2pi_arena_array(self->arena, n, sizeof(double));
    P2P_TRY(p2pi_arena_status(self->arena));
    self->residuals = self->scores + rows;
    self->weights = self->residuals + rows;
    return P2P_OK;
}

/* A refused point counts too, because the refusal itself reveals information. The caller destroys the arena. */
static p2p_status
test_point(tested_point *self, const double *x, const double *inverse)
{
    p2pi_table_record *record = self->table->record;
    const p2pi_design *d = self->design;
    const p2pi_question question = question_of(d, x, inverse);
    bool is_steep;

    P2P_TRY(p2pi_table_record_count(record, &question));
    P2P_TRY(allocate(self));
    draw_noise(record, &question, d->terms * d->terms + d->terms + 1, self->noise);
    make_symmetric(d->terms, self->noise);
    is_steep = fits_badly(self, x);
    p2pi_design_scores(d, x, self->scores);
    if (is_steep || !isfinite(p2pi_design_loss(d, self->scores, self->residuals, self->weights)))
        return p2p_fail(P2P_EREFUSED,
                        "a point of %.40s fits the rows of this site far worse than a score of zero: if the model "
                        "gets no result, check the units and the codes of this site",
                        d->name);
    return factorise(self, 1);
}

/* ---- the disclosure filter */

/* A rate that is too high would enlarge a Poisson gradient more than its noise. */
static double
unit_of_residuals(const tested_point *self)
{
    const p2pi_design *d = self->design;
    const double mean = total(self, self->residuals) / (double)d->rows;
    double squares = 0;

    if (d->family == P2PI_POISSON)
        return sqrt(fmax(1, total(self, self->weights) / fmax(1, total(self, d->y))));
    for (size_t j = 0; j < d->rows; j++)
        squares += (self->residuals[j] - mean) * (self->residuals[j] - mean);
    return d->family == P2PI_LINEAR ? sqrt(squares / (double)d->rows) : 1;
}

/* right = E v, for the first `count` entries of v and of the result. */
static void
times_noise(const tested_point *self, const double *v, size_t count)
{
    for (size_t i = 0; i < count; i++)
        self->right[i] = dot(count, self->noise + i * self->design->terms, v);
}

static void
blur_share(const tested_point *self, double *share)
{
    const size_t n = self->design->terms;
    const double unit = unit_of_residuals(self), *e = self->noise + n * n;
    double *gradient = share + 1, *hessian = gradient + n;

    share[0] += unit * unit * e[n];
    for (size_t k = 0; k < n; k++) {
        const double *column = self->factor + p2pi_triangle(k);

        gradient[k] += unit * dot(k + 1, column, e);
        times_noise(self, column, k + 1);
        for (size_t i = 0; i <= k; i++)
            hessian[p2pi_triangle(k) + i] += dot(i + 1, self->factor + p2pi_triangle(i), self->right);
    }
}

static p2p_status
filter_share(void *table, const p2pi_design *d, const double *x, double *share)
{
    tested_point self = { .design = d, .table = table };
    const p2p_status st = d->rows > 0 ? test_point(&self, x, NULL) : P2P_OK;

    memset(share, 0, p2pi_share_count(d->terms) * sizeof *share);
    if (st == P2P_OK && d->rows > 0) {
        p2pi_design_share(d, x, self.scores, share);
        blur_share(&self, share);
    }
    p2pi_arena_destroy(&self.arena);
    return st;
}

/*
 * Only the diagonal of the sandwich estimator leaves the site, so its entries are tested individually rather than in
 * all combinations. The residuals are unknown when the disclosure risks are listed, so an operator who accepts those
 * risks accepts every row here.
 */
static p2p_status
sum_variances(const tested_point *self, const double *inverse, double *variances)
{
    const p2pi_design *d = self->design;
    const size_t n = d->terms;
    const bool tests_rows = self->table->is_accepted == NULL;

    for (size_t j = 0; j < d->rows; j++)
        self->weights[j] = self->residuals[j] * self->residuals[j];
    if (factorise(self, 0) != P2P_OK)
        return P2P_ENOMEM;
    for (size_t k = 0; k < n; k++) {
        size_t top = 0;

        for (size_t j = 0; j < d->rows; j++) {
            self->column[j] = self->weights[j] * pow(dot(n, inverse + k * n, d->z + j * n), 2);
            top = self->column[j] > self->column[top] ? j : top;
        }
        variances[k] = total(self, self->column);
        if (!isfinite(variances[k]) || (self->column[top] > P2PI_DOMINANT * variances[k] && tests_rows))
            return refuse_row(d, top, k, "robust errors");
        p2pi_triangle_times(n, self->factor, inverse + k * n, self->left);
        times_noise(self, self->left, n);
        variances[k] += dot(n, self->left, self->right);
    }
    return P2P_OK;
}

static p2p_status
filter_variances(void *table, const p2pi_design *d, const double *x, const double *inverse, double *variances)
{
    tested_point self = { .design = d, .table = table };
    p2p_status st = P2P_OK;

    if (d->rows > 0) {
        st = test_point(&self, x, inverse);
        if (st == P2P_OK)
            st = sum_variances(&self, inverse, variances);
    }
    if (st != P2P_OK || d->rows == 0)
        memset(variances, 0, d->terms * sizeof *variances);
    p2pi_arena_destroy(&self.arena);
    return st;
}

static p2pi_question
question_of_moments(const p2pi_moments *moments, size_t count)
{
    p2pi_question question;

    crypto_generichash(question.digest, sizeof question.digest, (const uint8_t *)moments, count * sizeof *moments,
                       NULL, 0);
    return question;
}

/* The noise of a cell depends only on that cell. Copies of a column thus cannot average the noise out. */
static p2p_status
filter_moments(void *table, p2pi_moments *moments, size_t count)
{
    p2pi_table_record *record = ((p2pi_protected_table *)table)->record;
    p2pi_question question = question_of_moments(moments, count);

    P2P_TRY(p2pi_table_record_count(record, &question));
    for (p2pi_moments *m = moments; m < moments + count; m++) {
        double e[2];

        question = question_of_moments(m, 1);
        draw_noise(record, &question, 2, e);
        m->mean += m->rows > 0 ? e[0] * sqrt(m->squares) / m->rows : 0;
        m->squares *= 1 + M_SQRT2 * e[1];
    }
    return P2P_OK;
}

p2pi_disclosure_filter
p2pi_disclosure_noise_filter(p2pi_protected_table *table)
{
    return (p2pi_disclosure_filter){
        .share = filter_share, .variances = filter_variances, .moments = filter_moments, .user = table
    };
}
