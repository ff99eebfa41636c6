/* Class frequencies over all nodes (p2pi_whole_set.class_shares), which determine the best constant prediction. */
#ifndef P2PI_CLASS_SHARES_H
#define P2PI_CLASS_SHARES_H

#include "tables/data/dataset.h"
#include "tables/data/profile.h"

/** Count the labels of all nodes, which are numbers. P2P_ENOMEM. */
p2p_status p2pi_class_shares_count(p2p_data *self, const double *labels, size_t rows);
/** Take the tallies of the label, if it has any. Numbers have them only up to P2PI_CODES_MAX classes. P2P_ENOMEM. */
p2p_status p2pi_class_shares_take(p2p_data *self, const p2pi_profile *profile);
/** Returns the mean label of all nodes. A text counts as the index of its level. */
double p2pi_mean_label(const p2p_data *self);

#endif
