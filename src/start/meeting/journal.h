/*
 * Persists a site's state in a meeting (p2p_invitation_config.journal), so that it can resume after a restart. The
 * file is replaced atomically and contains these fields:
 *
 *     format  subject  endpoint  promise  guests
 *
 * The first four are NUL-terminated strings. `promise` is the proposal to which the site has committed.
 */
#ifndef P2PI_JOURNAL_H
#define P2PI_JOURNAL_H

#include <p2popt/status.h>
#include <stddef.h>
#include <stdint.h>

typedef struct {
    const char *path;   /* NULL: nothing is saved */
    char subject[512];  /* names the meeting */
    char endpoint[256]; /* of the guest, or the address of the inviter's door. "": none yet */
    char *promise;      /* from malloc: the proposal with which the swarm may have started. NULL: none */
    uint8_t *guests;    /* from malloc: the guest list of an inviter. NULL: none */
    size_t guests_len;
    bool is_continued, is_other; /* the file belonged to this meeting, or to another one */
} p2pi_journal;

/** Read the file if it exists and has this subject. P2P_EIO, P2P_ENOMEM. Close the journal also after an error. */
p2p_status p2pi_journal_open(p2pi_journal *self, const char *path, const char *subject);
void p2pi_journal_close(p2pi_journal *self);

/** Write the file, and wait until the disk has it. P2P_EIO. */
p2p_status p2pi_journal_save(const p2pi_journal *self);
/** Save a commitment to this proposal, or clear the commitment if it is NULL. P2P_EIO, P2P_ENOMEM. */
p2p_status p2pi_journal_promise(p2pi_journal *self, const char *proposal);
void p2pi_journal_remove(const p2pi_journal *self);

#endif
