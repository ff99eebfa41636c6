/*
 * The disclosure record of a data set: the studies that used it, the sums released, and the secret seed of its noise.
 *
 * The record is a directory in $XDG_STATE_HOME/p2popt/records, named after a digest of the rows. Copying the file,
 * reordering its rows, or changing the output directory or the rank therefore does not reset it.
 */
#ifndef P2PI_TABLE_RECORD_H
#define P2PI_TABLE_RECORD_H

#include "core/base/arena.h"
#include "tables/disclosure/table_digests.h"

enum { P2PI_RECORD_DIGEST = 16 };

typedef struct p2pi_earlier_study {
    const char *path, *text;
    const char *data; /* the current data file, with that study's options */
    struct p2pi_earlier_study *next;
} p2pi_earlier_study;

typedef struct {
    p2pi_arena *arena;
    const char *folder;
    const char *predecessor;     /* if there are no studies yet, the record of another version of the data; or NULL */
    p2pi_earlier_study *studies; /* when the record was opened */
    size_t study_count, sums;    /* when the record was opened */
    size_t limit;                /* of the sums */
    const char *prefix;          /* the file's format and options, such as "csv:na=x:" */
    p2pi_table_digests marks;
    uint8_t secret[32]; /* set by p2pi_table_record_add */
} p2pi_table_record;

/**
 * Read a data set's record, which need not exist yet. Nothing is written, so this is safe in a dry run.
 *
 * @param data as for p2p_data_read.
 * @return P2P_OK; P2P_EIO; P2P_ENOMEM; an error of p2pi_table_digests_read.
 */
p2p_status p2pi_table_record_open(p2pi_table_record **out, const char *data, size_t limit);
void p2pi_table_record_destroy(p2pi_table_record **self);

/**
 * Add a study, after the test of its rows and the consent, and before anything leaves the site.
 *
 * @return P2P_OK; P2P_EREFUSED if another study was added since the record was opened; P2P_EIO; P2P_ENOMEM.
 */
p2p_status p2pi_table_record_add(p2pi_table_record *self, const char *text);

/* ---- sums, after p2pi_table_record_add */

/** A digest of everything on which a sum depends. */
typedef struct {
    uint8_t digest[P2PI_RECORD_DIGEST];
} p2pi_question;

/** Count a sum unless the same query is already recorded. Fails with P2P_ENOSPC at the limit on sums, or P2P_EIO. */
p2p_status p2pi_table_record_count(p2pi_table_record *self, const p2pi_question *question);

/** Generate secret random bits that depend only on the record, the query and the index. */
void p2pi_table_record_draw(const p2pi_table_record *self, const p2pi_question *question, uint64_t index,
                            uint64_t words[2]);

/* ---- pins */

/**
 * A pin binds a site to one version of its data until a study is complete. Otherwise, the sums before and after a
 * restart would reveal the difference between two versions. Pins are files in $XDG_STATE_HOME/p2popt/pins.
 */
typedef struct {
    uint8_t name[P2PI_RECORD_DIGEST];   /* of the study, its members and the site */
    uint8_t digest[P2PI_RECORD_DIGEST]; /* of the data set */
} p2pi_table_pin;

/** P2P_EREFUSED: the pin of this name has another digest. P2P_EIO. */
p2p_status p2pi_table_pin_check(const p2pi_table_pin *self);
/** Check the pin, and write it to the disk. */
p2p_status p2pi_table_pin_set(const p2pi_table_pin *self);
void p2pi_table_pin_remove(const p2pi_table_pin *self);

#endif
