/*
 * Determines which sites' data the result excludes. A run continues when sites fail, so the verdict must name them
 * (p2popt-faults(7)). A check that ends the run lists them itself; otherwise they are derived from the recorded
 * absences and the number of rounds that each site missed (membership/round_count.h).
 */
#ifndef P2PI_SITE_COVERAGE_H
#define P2PI_SITE_COVERAGE_H

#include "core/node/protocol/components.h"

/** Call after each round. `computed` is false if this node skipped it. */
void p2pi_site_coverage_round(p2pi_machine *self, bool computed);
/** Returns what this node contributes to the final check. */
p2pi_final_share p2pi_site_coverage_share(const p2pi_machine *self);
/** Call while a site is absent. Returns true if, after one more round, it might return too late to count. */
bool p2pi_site_coverage_is_at_risk(const p2pi_machine *self);
/** Add the round counts to the welcome message for a joining node. */
void p2pi_site_coverage_describe(p2pi_machine *self, p2pi_welcome *welcome);
/** Fill self->missing with the sites that the result excludes. Call after self->end.reason is set. */
void p2pi_site_coverage_finish(p2pi_machine *self);

/** Remove from self->missing every site that the certificate covers, however many rounds it missed. */
void p2pi_site_coverage_follow_certificate(p2pi_machine *self);

#endif
