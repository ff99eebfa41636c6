/*
 * Gives the rows in memory other levels and classes. A site must do so when another one adds a level, and cannot read
 * its file for that, because the file may have changed or may be broken.
 */
#ifndef P2PI_RECODED_ROWS_H
#define P2PI_RECODED_ROWS_H

#include "tables/data/dataset.h"
#include "tables/data/profile.h"

/**
 * Copy a site's rows for a profile that differs from theirs only in its levels and classes. A level that the profile
 * lacks gets no feature, and such a class becomes the first one.
 *
 * @param reference the data option of that name.
 * @return P2P_OK; P2P_EINVAL: the profile lacks a reference level; P2P_ENOMEM.
 */
p2p_status p2pi_data_recode(p2p_data **out, const p2p_data *from, const p2pi_profile *profile, const char *reference);

#endif
