/*
 * One site's state machine for a study. A run is a sequence of sums over all sites, independent of their transport:
 *
 *     while ((count = p2pi_study_count(run)) > 0)
 *         fill a share, add the shares of all sites, and use the sums
 *
 * All models advance in lockstep. Before each sum, the sites count their refusals. If any site refuses, the sum is
 * skipped entirely, because it would reveal the total of the remaining sites.
 */
#ifndef P2PI_STUDY_RUN_H
#define P2PI_STUDY_RUN_H

#include "tables/study/study_fit.h"
#include "tables/study/table1.h"

#include <p2popt/unstable/statistics.h>
#include <p2popt/unstable/study.h>

typedef struct {
    const char *origin, *text; /* of the study */
    const char *data;          /* this site's data file */
    size_t sites, rank;
    const char *const *names;             /* of the sites */
    const p2pi_disclosure_filter *filter; /* borrowed; NULL for a dry run with exact sums */
    /** Gets the reason why this site refuses a sum, and its other warnings. It may be NULL. */
    void (*warn)(void *user, const char *line);
    void *user;
    p2pi_guesses *guesses; /* as for p2pi_study_site_new */
} p2pi_study_setup;

struct p2p_study {
    p2pi_study_setup setup; /* with copies of its texts */
    p2pi_arena *arena;
    p2pi_study *plan;
    p2pi_study_site *site;
    bool is_exact;

    /* of all sites */
    size_t *site_rows;
    size_t rows, outside, incomplete;
    size_t *gaps;  /* of each column: the incomplete rows that lack it */
    bool *differs; /* of each column: the sites have other levels or codes */
    p2pi_table1 table1;
    bool lacks_table1;      /* a site has refused it */
    p2pi_study_fit *fits;   /* of each model */
    p2p_statistics *tables; /* of each model whose fit is done, at the end */

    /* private */
    size_t step;
    bool *has_other_size; /* of each column: the operator has got this warning */
    size_t *level_bytes;  /* of each site */
    double **shares;      /* of each model */
    bool *is_refused;     /* the next sum of each model */
};

/** Parse the study and read the data. An error message may quote a cell. */
p2p_status p2pi_study_new(p2p_study **out, const p2pi_study_setup *setup);

/** Entries of the next sum. 0: the run is complete. */
size_t p2pi_study_count(const p2p_study *self);
/** Write the share of this site into zeroed entries. */
p2p_status p2pi_study_fill(p2p_study *self, double *share);
/** An error depends only on the sums, unless it is P2P_ENOMEM. */
p2p_status p2pi_study_use(p2p_study *self, const double *sums);

#endif
