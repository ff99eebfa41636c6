/*
 * Tells the application and the operator how a node is doing, through report callbacks, replies to enquiries and the
 * health record. Other threads must not read state that the rounds are changing, so the record is double-buffered:
 * the node fills in private gauges and publishes a copy under a mutex.
 *
 * An enquiry is a status request that arrives over the network (p2p_swarm_ask). In a survey, this node asks all sites
 * for their state (membership/presence.h).
 */
#ifndef P2PI_HEALTH_RECORD_H
#define P2PI_HEALTH_RECORD_H

#include "core/node/common/outbox.h"

#include <p2popt/health.h>
#include <p2popt/internal/node_details.h>

typedef struct p2pi_health_record p2pi_health_record;

p2pi_health_record *p2pi_health_record_new(const p2pi_node_state *node, p2pi_outbox *outbox,
                                           const p2p_node_config *config, const p2p_node_details *details,
                                           p2p_problem *const *problem, p2p_problem *const *validation);

/** The contents of the health record, mostly filled in by recording.c. */
typedef struct {
    p2p_health node;
    p2p_statistics statistics;
    bool ticked;                  /* the record was published in this round, so the consensus distance is due */
    double rests_until;           /* the distance is not measured again before this time, which limits its cost */
    double checked_at;            /* time of the last check; NaN: none */
    uint64_t check;               /* identifier of that convergence check */
    uint8_t *missed;              /* a bit for each rank that is unreachable or whose edge is in its grace period */
    const p2p_site_share *shares; /* of the engine */
    size_t share_count;
    size_t pace;     /* rank of the site that is delaying the swarm, or P2PI_NOBODY */
    p2p_site *sites; /* two arrays by rank, the working and the published one; NULL before the first survey */
    double asked_at; /* time of the last survey */
    p2p_neighbour neighbours[];
} p2pi_gauges;

/** Enable the health record. Returns the gauges for the caller to fill in, or NULL if memory runs out. */
p2pi_gauges *p2pi_health_record_attach(p2pi_health_record *self);
/** Complete the gauges, and copy them to the record. */
void p2pi_health_record_publish(p2pi_health_record *self);
/** Returns true if the application set on_health, in which case the record is updated before each report. */
bool p2pi_health_record_is_followed(const p2pi_health_record *self);
/** Pass the record to on_health. */
void p2pi_health_record_announce(const p2pi_health_record *self);
/** As p2p_node_health. Any thread may call this. */
p2p_status p2pi_health_record_read(p2pi_health_record *self, p2p_health *out, p2p_statistics *statistics,
                                   p2p_neighbour *neighbours, size_t capacity);
/** As p2p_node_misses. Any thread may call this. */
bool p2pi_health_record_misses(p2pi_health_record *self, size_t rank);
/** As p2p_node_survey, p2p_node_sites and p2p_node_pace. Any thread may call these. */
void p2pi_health_record_survey(p2pi_health_record *self);
bool p2pi_health_record_sites(p2pi_health_record *self, p2p_site *sites);
size_t p2pi_health_record_pace(p2pi_health_record *self);
/** Returns true once after each request for a survey. */
bool p2pi_health_record_take_survey_request(p2pi_health_record *self);
/** As p2p_node_shares. Any thread may call this. */
size_t p2pi_health_record_shares(p2pi_health_record *self, p2p_site_share *shares);

/** Call this before the first round and after each round. Returns true if a report is due. */
bool p2pi_health_record_round(const p2pi_health_record *self);
/** Add the statistics to a report, with the timings and the objective, and pass it to the application. */
void p2pi_health_record_report(p2pi_health_record *self, p2p_report *report, p2p_statistics *statistics,
                               const p2p_report_details *details);
/** Count and log a refused hello of a node, or with P2PI_SENDER_UNKNOWN a refused connection. */
void p2pi_health_record_refusal(p2pi_health_record *self, uint32_t sender, const char *why);
/**
 * Reply to the enquiry that is being received (p2p_swarm_ask). If enquiries are too frequent, end its connection.
 * Returns true if the node must stop: the enquiry has P2PI_FLAG_STOP, and comes from the key of this node.
 */
bool p2pi_health_record_enquiry(p2pi_health_record *self, const p2pi_header *header);
/** Returns true until the enquiries that were announced before the end are due (p2p_swarm_watch). NULL gives false. */
bool p2pi_health_record_is_watched(const p2pi_health_record *self);
/** As p2pi_health_record_report, but passes a converged model in continuous mode to on_model. */
void p2pi_health_record_check(p2pi_health_record *self, p2p_report *report, p2p_statistics *statistics);

#endif
