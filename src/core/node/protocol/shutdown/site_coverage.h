/*
 * A run continues if sites fail, so its result may lack their data. The verdict must name these sites
 * (p2popt-verdict(7)). If a check has ended the run, that check lists them. Otherwise this module derives them from
 * the absences, and from the rounds that each site has missed (membership/round_count.h).
 */
#ifndef P2PI_SITE_COVERAGE_H
#define P2PI_SITE_COVERAGE_H

#include "core/node/protocol/components.h"

/** A round is complete. computed: this node has not left it out. */
void p2pi_site_coverage_round(p2pi_machine *self, bool computed);
/** Returns what this node adds to the last check. */
p2pi_last_share p2pi_site_coverage_share(const p2pi_machine *self);
/** Returns true if an absent site that returned after one more round might no longer count towards the result. */
bool p2pi_site_coverage_is_at_risk(const p2pi_machine *self);
/** Put the counts of the rounds into a welcome. */
void p2pi_site_coverage_describe(p2pi_machine *self, p2pi_welcome *welcome);
/** The run ends, and self->end has the reason: list the sites that the result lacks. */
void p2pi_site_coverage_finish(p2pi_machine *self);

/** After the posts: the result includes each site that their figure covers, however many rounds it has missed. */
void p2pi_site_coverage_follow_certificate(p2pi_machine *self);

#endif
