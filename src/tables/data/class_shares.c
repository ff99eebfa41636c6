/*
 * Class frequencies over all nodes (p2pi_whole_set.class_shares), which determine the best constant prediction
 * (class_shares.h).
 */
#include "tables/data/class_shares.h"

#include "core/base/numeric/ascending.h"

#include <math.h>
#include <stdlib.h>

static double *
new_shares(p2p_data *self)
{
    double *shares = p2pi_arena_array(self->whole->arena, self->schema.class_count, sizeof *shares);

    self->whole->class_shares = shares;
    return shares;
}

static void
add_share(const p2p_schema *schema, double label, double share, double *shares)
{
    const double *found = bsearch(&label, schema->classes, schema->class_count, sizeof label, p2pi_ascending);

    if (found != NULL)
        shares[found - schema->classes] += share;
}

p2p_status
p2pi_class_shares_count(p2p_data *self, const double *labels, size_t rows)
{
    double *shares;

    if (self->schema.class_count == 0)
        return P2P_OK;
    if ((shares = new_shares(self)) == NULL)
        return P2P_ENOMEM;
    for (size_t j = 0; j < rows; j++)
        add_share(&self->schema, labels[j], 1, shares);
    for (size_t k = 0; k < self->schema.class_count; k++)
        shares[k] /= (double)rows;
    return P2P_OK;
}

p2p_status
p2pi_class_shares_take(p2p_data *self, const p2pi_profile *profile)
{
    const p2pi_column_profile *label = &profile->columns[0];
    double *shares;

    if (self->schema.class_count == 0 || label->tally_count == 0)
        return P2P_OK;
    if ((shares = new_shares(self)) == NULL)
        return P2P_ENOMEM;
    for (size_t k = 0; k < label->tally_count; k++) {
        const p2pi_tally *tally = &label->tallies[k];
        const double value = label->level_count > 0 ? (double)k : (double)strtol(tally->word, NULL, 10);

        add_share(&self->schema, value, (double)tally->rows / (double)profile->rows, shares);
    }
    return P2P_OK;
}

double
p2pi_mean_label(const p2p_data *self)
{
    double mean = 0;

    if (self->schema.label.level_count == 0)
        return self->schema.label.mean;
    if (self->whole->class_shares == NULL)
        return NAN;
    for (size_t k = 0; k < self->schema.class_count; k++)
        mean += self->whole->class_shares[k] * self->schema.classes[k];
    return mean;
}
