/*
 * The record of a site: a file of JSON lines that lists what has left the site, to whom and when.
 * p2popt-run-files(5) describes the lines. The node only appends to the file.
 */
#ifndef P2PI_SITE_RECORD_H
#define P2PI_SITE_RECORD_H

#include "data/scan.h"

#include <p2popt/swarm.h>

/** The facts by which a site compares two runs. They never leave the site. */
typedef struct {
    size_t rows, sites;
    char cells[17];     /* digest of the columns that the run uses */
    char selection[17]; /* digest of the rows that it keeps, and of the words for a missing value */
    char groups[17];    /* digest of the held-out rows and the folds; "": there are none */
    char file[33];      /* hash of the bytes of the file; "": it is unknown */
} p2pi_run_facts;

/** The limits of the site must have arranged the groups of the scan. */
void p2pi_run_facts_of(p2pi_run_facts *out, const p2p_swarm *swarm, const p2pi_scan *scan);

/**
 * Find the last run of a record in which sums have left the site. out->rows is 0 if there is none. P2P_EIO.
 * out->groups is that of the last run which had groups.
 *
 * The nodes of one machine may share a record, and a site may have had another rank in an earlier swarm. A run of
 * another rank therefore counts only if this rank has none, and if it belongs to another swarm.
 */
p2p_status p2pi_site_record_last_run(const char *path, const p2p_swarm *swarm, size_t rank, p2pi_run_facts *out);

typedef struct p2pi_site_record p2pi_site_record;

/** Append the start of a run. disclosure: the lines of the dry run. P2P_EIO, P2P_ENOMEM. */
p2p_status p2pi_site_record_open(p2pi_site_record **out, const char *path, const p2p_swarm *swarm, size_t rank,
                                 const p2pi_run_facts *facts, const char *disclosure);

/** As a receiver: the sender of a request, who need not be a neighbour. */
#define P2PI_REQUESTER SIZE_MAX

/**
 * Call this before a message is sent. The first message of each kind to each receiver gets a line at once, so a node
 * that is killed leaves a complete list.
 *
 * @param self NULL: there is no record.
 * @return 0, with errno, if that line cannot be written. The message must then not be sent. A bye and a withdrawal
 *         are always sent, so that a site with a full disk can report it.
 */
int p2pi_site_record_announce(p2pi_site_record *self, size_t receiver, const uint8_t *message, size_t len);
/** Call this after the link has taken the message. sent: its bytes on the network. */
void p2pi_site_record_count(p2pi_site_record *self, size_t receiver, const uint8_t *message, size_t len, size_t sent);

/** Append the totals of the messages since the last call. self may be NULL. */
void p2pi_site_record_sum_up(p2pi_site_record *self);
/** Append the remaining totals, and free the record. */
void p2pi_site_record_close(p2pi_site_record **self);

#endif
