/*
 * Divides the rows of a site into held-out rows and the folds of a cross-validation.
 *
 * Other sites can compute the sums of each group, as differences of the sums that they receive. The limit for
 * categories (rare_levels.h) must therefore hold in each group. If a group has too few rows of a category, these rows
 * move to the group before it. Group 0 takes them from the next group that has some. Rows only move down, so this ends.
 */
#ifndef P2PI_ROW_GROUPS_H
#define P2PI_ROW_GROUPS_H

#include "data/partition.h"
#include "data/rare_levels.h"

/** The group of the held-out rows. The other groups are the folds, from 0. */
enum { P2PI_HELD_OUT = 255 };

/** Set scan->groups and profile.held_out by the option validation of the rule. P2P_EINVAL, P2P_ENOMEM. */
p2p_status p2pi_row_groups_hold_out(p2pi_scan *scan, const p2pi_shard_rule *rule);

/**
 * After p2pi_row_groups_hold_out: make the folds, and move rows until all groups meet the limit. The whole table must
 * meet it. A notice in the scan has the number of moved rows. This reads the file once more, if there are groups.
 *
 * @return P2P_OK; P2P_EINVAL: a fold has no rows; P2P_EIO; P2P_ENOMEM.
 */
p2p_status p2pi_row_groups_arrange(p2pi_scan *scan, size_t folds, p2pi_level_limit limit);

/** A digest of the groups of all rows. It is 0 if all are in group 0. */
uint64_t p2pi_row_groups_digest(const p2pi_scan *scan);

#endif
