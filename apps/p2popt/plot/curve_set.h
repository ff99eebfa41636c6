/* Reads curves from the output of the run, node, sweep and compress commands. */
#ifndef CURVE_SET_H
#define CURVE_SET_H

#include "common/plot.h"

/** Quantities before CURVE_GAP can be the x axis. */
typedef enum {
    CURVE_ROUNDS,
    CURVE_BITS,
    CURVE_BYTES,
    CURVE_SECONDS,
    CURVE_GAP,
    CURVE_LOSS,
    CURVE_ERROR,
    CURVE_CONSENSUS,
    CURVE_BOUND,
    CURVE_ACCURACY,
    CURVE_VALIDATION_LOSS,
    CURVE_VALIDATION_ACCURACY,
    CURVE_QUANTITIES
} curve_quantity;

typedef struct {
    const char *name;          /* on the command line */
    const char *key, *own_key; /* in run.jsonl; in node-I.jsonl if it differs */
    const char *label;
    bool logarithmic; /* by default */
} quantity_names;

extern const quantity_names curve_quantities[CURVE_QUANTITIES];

/** One report of a run, or one compressor. Unknown quantities are NaN. */
typedef struct {
    double of[CURVE_QUANTITIES];
    double missing; /* nodes */
} curve_sample;

enum { CURVE_LABEL_SIZE = 256 };

/** The settings of a row of a sweep, by what they select in a chart. Curves with equal texts look alike. */
typedef struct {
    char panel[CURVE_LABEL_SIZE];  /* the setting of the panels, which the label omits; empty if there is none */
    char colour[CURVE_LABEL_SIZE]; /* the first other setting. Outside a sweep, this is the label */
    char dash[CURVE_LABEL_SIZE];   /* the remaining ones, and the table if there are several */
} curve_keys;

typedef struct {
    char label[CURVE_LABEL_SIZE];
    curve_keys keys;
    curve_sample *samples;
    size_t count;
    bool has_failed; /* the run has ended with an error */
} curve;

/** Returns the failure or rejoin that first appears in sample i. */
plot_event curve_event(const curve *self, size_t i);

/** Curves with equal labels in one panel are repetitions with different seeds. Set all bytes to 0 at first. */
typedef struct {
    const char *panels; /* the name of the setting that selects the panel, or NULL. The caller may set it */
    curve *curves;
    size_t count;
    size_t of_compressors; /* curves that come from compress */
} curve_set;

/**
 * Add the curves of an output folder, a .jsonl file, a table of sweep, or the JSON of compress. "-" is standard
 * input.
 *
 * @param several true if there are other paths, so the labels of a sweep or of compressors begin with the path.
 * @return P2P_OK; P2P_EIO; P2P_EPARSE with file:line; P2P_ENOMEM; P2P_EINVAL: the setting of the panels does not vary.
 */
p2p_status curve_set_read(curve_set *self, const char *path, bool several);
void curve_set_clear(curve_set *self);

#endif
