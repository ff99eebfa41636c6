/*
 * The two passes of p2p_data_read for shard=own, exposed separately so that sites can pool their profiles in between.
 */
#ifndef P2PI_DATA_READ_H
#define P2PI_DATA_READ_H

#include "tables/data/partition.h"
#include "tables/data/scan.h"

/** As p2p_data_read_robustly, but the caller also gets the scan, and destroys it even after an error. */
p2p_status p2pi_data_read_with_scan(p2p_data **out, p2pi_scan **scan, const char *path, const p2p_shard *shard,
                                    size_t tolerated);

/** As p2p_data_read_as, for columns in memory; see p2pi_scan_of_frame. */
p2p_status p2pi_data_read_frame(p2p_data **out, const char *spec, const struct p2p_frame *frame,
                                const p2p_schema *schema);

/** Scan one site's file and check it against the options of the shard spec. */
p2p_status p2pi_site_scan(p2pi_scan **out, const char *path, const p2pi_shard_rule *rule, p2pi_table_owner *owner);

/**
 * Read the rows of the site. A scan can be used for this only once.
 *
 * @param pooled profile of all sites, with the same columns as that of the scan.
 */
p2p_status p2pi_site_read(p2p_data **out, p2pi_scan *scan, const p2pi_profile *pooled, const p2pi_shard_rule *rule);

/**
 * Call this after p2pi_site_read with a confirmed profile (confirmed_profile.h). It records the categories of the
 * site that the profile lacks. Such a profile has no true row counts, so the number of missing values is reset.
 * P2P_ENOMEM.
 */
p2p_status p2pi_site_note_confirmed(p2p_data *data, const p2pi_profile *own, const p2pi_profile *confirmed);

#endif
