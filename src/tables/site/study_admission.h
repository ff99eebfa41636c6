/*
 * Admits a site's data set to a study, and manages its limits, consent, disclosure record and sent log. Error
 * messages may quote cells.
 */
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
    p2pi_protected_table table; /* state of the disclosure filter */
    p2pi_table_pin pin;
    p2pi_consent consent;
    p2pi_sent_log *sent;  /* NULL: none */
    p2p_study *unused;    /* a run that has made no sum, or NULL */
    p2pi_guesses guesses; /* of the reader */
    p2pi_excuse excuse;   /* of an error of p2pi_study_admission_open, unless its status implies it */
} p2pi_study_admission;

/**
 * Read the data, apply the limits, disclosure control and consent, and then add the study to the disclosure record.
 *
 * @param warn as in p2pi_study_setup.
 */
p2p_status p2pi_study_admission_open(p2pi_study_admission *self, const p2p_node_config *config,
                                     void (*warn)(void *user, const char *line), void *user);
void p2pi_study_admission_clear(p2pi_study_admission *self);

/**
 * Start a run of the study, which the caller owns. Fails with P2P_EREFUSED if the data changed since an earlier run.
 */
p2p_status p2pi_study_admission_begin(p2pi_study_admission *self, p2p_study **out);

#endif
