/* The table of a site in a study, with its limits, its consent, its record and its sent log. Errors may quote cells. */
#ifndef P2PI_STUDY_ADMISSION_H
#define P2PI_STUDY_ADMISSION_H

#include "core/wire/control.h"
#include "tables/privacy/sent_log.h"
#include "tables/privacy/site_consent.h"
#include "tables/study/study_run.h"

/** Zero it first. It must not move. */
typedef struct {
    p2pi_arena *arena;
    p2pi_study_setup setup;
    p2pi_disclosure_filter filter; /* without functions, the sums are exact */
    p2pi_table_record *record;
    p2pi_disclosure_risks findings;
    p2pi_protected_table table; /* of the guard */
    p2pi_table_pin pin;
    p2pi_consent consent;
    p2pi_sent_log *sent;  /* NULL: none */
    p2p_study *unused;    /* a run that has made no sum, or NULL */
    p2pi_guesses guesses; /* of the reader */
    p2pi_excuse excuse;   /* of an error of p2pi_study_admission_open, unless its status implies it */
} p2pi_study_admission;

/**
 * Read the table, and apply the limits, the rule and the consent. Then enter the study into the record.
 *
 * @param warn as in p2pi_study_setup.
 */
p2p_status p2pi_study_admission_open(p2pi_study_admission *self, const p2p_node_config *config,
                                     void (*warn)(void *user, const char *line), void *user);
void p2pi_study_admission_clear(p2pi_study_admission *self);

/** Begin a run of the study, which the caller owns. P2P_EREFUSED: the table has changed since an earlier run. */
p2p_status p2pi_study_admission_begin(p2pi_study_admission *self, p2p_study **out);

#endif
