/*
 * Tracks which sites failed during a run and which are missing from its result, and derives the exit status of p2popt
 * run and p2popt node.
 */
#ifndef FAILED_SITES_H
#define FAILED_SITES_H

#include <jansson.h>
#include <p2popt/internal/all.h>

#define ALLOW_MISSING_OPTION(opt)                                                                                    \
    {                                                                                                                \
        "allow-missing", opt, NULL,                                                                                  \
            "exit with status 0 even if sites are missing, provided that the result includes a majority"             \
    }

typedef struct {
    size_t nodes;
    size_t members;            /* the nodes without the empty seats */
    p2p_absence *of;           /* by rank; reachable is 0 if the node was never absent */
    bool majority;             /* the absences were reported by nodes that reached at least half of the swarm */
    unsigned char *noticed;    /* by rank; 1: an unconfirmed notice has named the node */
    unsigned char *unfinished; /* by rank; 1: the node has missed the end, but the result includes its data */
    unsigned char *lacked;     /* by rank; 1: the result does not include the site */
    uint32_t last_round;       /* of that result */
    size_t killed;             /* rank of a node whose failure needs no majority, because of --kill; SIZE_MAX: none */
    uint32_t killed_from, killed_until; /* the rounds that this node has not reported; the second is excluded */
} failed_sites;

/** P2P_ENOMEM. */
p2p_status failed_sites_open(failed_sites *out, size_t nodes);
void failed_sites_clear(failed_sites *self);

/** Note that --kill ends the process of this node before it reports this round. */
void failed_sites_plan_kill(failed_sites *self, size_t rank, uint32_t round);

/** Add an absence. Later calls for the same node update its end. */
void failed_sites_add(failed_sites *self, p2p_absence absence);
/**
 * Add an absence that one of many nodes reports. To a node that is cut off, all others seem absent. Its view is
 * therefore used only if no majority has reported an absence.
 */
void failed_sites_merge(failed_sites *self, p2p_absence absence);
/** Note that a node has reported a round. A killed node can be back before the news of its failure has spread. */
void failed_sites_see(failed_sites *self, size_t rank, uint32_t round);

/** Replace the absence of a node. */
void failed_sites_set(failed_sites *self, size_t rank, p2p_absence absence);
/** A node has missed only the end. It counts as failed, but is not absent from the model. */
void failed_sites_add_unfinished(failed_sites *self, size_t rank, uint32_t last_round);

/** A report names this node as unconfirmed. */
void failed_sites_notice(failed_sites *self, size_t rank);
/** Take the absent, unconfirmed and missing nodes of a report of one node in place of the earlier ones. */
void failed_sites_take(failed_sites *self, const p2p_report *report);

/** The absence of a node, or NULL. self may be NULL. */
const p2p_absence *failed_sites_at(const failed_sites *self, size_t rank);
/** Returns true if only unconfirmed notices name the node. */
bool failed_sites_is_unconfirmed(const failed_sites *self, size_t rank);
/** The number of sites that are absent in a round. */
size_t failed_sites_missing(const failed_sites *self, uint32_t round);

/** Returns true if the result lacks a site that has contributed to this model file, which may be NULL. */
bool failed_sites_lacks_part_of(const failed_sites *self, const json_t *model);
/** Returns the verdict with the sites that the result lacks. */
p2p_verdict_record failed_sites_verdict(const failed_sites *self, p2p_verdict_record verdict);

/**
 * Print a line each for the lacked, the unconfirmed and the failed sites, if any. swarm: for endpoints, or NULL.
 * tolerated: the f of a robust run, or 0.
 */
void failed_sites_print(const failed_sites *self, const p2p_swarm *swarm, size_t tolerated, FILE *out);
/** An array of objects with rank, from_round and until_round. self may be NULL. */
json_t *failed_sites_json(const failed_sites *self);
/** An array of the ranks that only unconfirmed notices name. self may be NULL. */
json_t *failed_sites_unconfirmed_json(const failed_sites *self);

/** Exit status of a run that has ended with this outcome. spare: sites that its result may lack. */
int failed_sites_status(const failed_sites *self, p2p_outcome outcome, size_t spare, bool allow_missing);

#endif
