/*
 * One site in the run of a study. The run is a sequence of sums over all sites, and knows nothing of their transport:
 *
 *     while ((count = p2pi_study_count(run)) > 0)
 *         fill a share, add the shares of all sites, and use the sums
 *
 * All models take their steps together. Before each sum of shares, the sites add their refusals. A refused sum is not
 * made at all, because it would show the shares of the other sites alone.
 */
#ifndef P2PI_STUDY_RUN_H
#define P2PI_STUDY_RUN_H

#include "tables/study/study_fit.h"
#include "tables/study/table1.h"

#include <p2popt/unstable/statistics.h>
#include <p2popt/unstable/study.h>

typedef struct {
    const char *origin, *text; /* of the study */
    const char *data;          /* the table of this site */
    size_t sites, rank;
    const char *const *names;             /* of the sites */
    const p2pi_disclosure_filter *filter; /* borrowed. NULL: a rehearsal with exact sums */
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
    int is_exact;

    /* of all sites */
    size_t *site_rows;
    size_t rows, outside, incomplete;
    size_t *gaps; /* of each column: the incomplete rows that lack it */
    int *differs; /* of each column: the sites have other levels or codes */
    p2pi_table1 table1;
    int lacks_table1;       /* a site has refused it */
    p2pi_study_fit *fits;   /* of each model */
    p2p_statistics *tables; /* of each model whose fit is done, at the end */

    /* private */
    size_t step;
    bool *has_other_size; /* of each column: the operator has got this warning */
    size_t *level_bytes;  /* of each site */
    double **shares;      /* of each model */
    int *is_refused;      /* the next sum of each model */
};

/** Parse the study, and read the table. An error may quote a cell. */
p2p_status p2pi_study_new(p2p_study **out, const p2pi_study_setup *setup);

/** Entries of the next sum. 0: the run is complete. */
size_t p2pi_study_count(const p2p_study *self);
/** Write the share of this site into zeroed entries. */
p2p_status p2pi_study_fill(p2p_study *self, double *share);
/** An error depends only on the sums, unless it is P2P_ENOMEM. */
p2p_status p2pi_study_use(p2p_study *self, const double *sums);

#endif
