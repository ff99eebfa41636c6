/*
 * Declaring the options of a method, compressor or aggregator. Users select and configure these with a spec, a string
 * of the form name:key=value,key=value that is the same on the command line, in swarm.yaml and in the API.
 */
#ifndef P2POPT_OPTION_H
#define P2POPT_OPTION_H

#include <math.h>
#include <p2popt/status.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The capacity of a p2p_text in bytes, including the terminating NUL. */
enum { P2P_TEXT_MAX = 256 };

/** A short NUL-terminated string that is passed by value and needs no freeing. This struct never changes. */
typedef struct {
    char s[P2P_TEXT_MAX];
} p2p_text;

/** The syntax of an option's value, and the C type in which it is stored. */
typedef enum {
    P2P_OPT_INT,    /* int64_t; P2P_AUTO_INT for "auto" */
    P2P_OPT_REAL,   /* double, written as 0.5, 1e-3 or 1/8; NaN for "auto" (see p2p_is_auto) */
    P2P_OPT_COUNT,  /* p2p_count, written as 10, 1% or 0.01 */
    P2P_OPT_BOOL,   /* int64_t 0 or 1, also written as no/yes or false/true; P2P_AUTO_INT for "auto" */
    P2P_OPT_CHOICE, /* int64_t index into the choices listed in `min` */
    P2P_OPT_TEXT,   /* p2p_text; a value that contains commas must be in parentheses */
    P2P_OPT_STEP,   /* like REAL, but "auto" may have a multiplier, as in auto*4 (see p2p_auto_factor) */
    P2P_OPT_TIME,   /* double in seconds; accepts units, as in 30ms or 2h */
    P2P_OPT_SIZE,   /* int64_t in bytes, rounded up; accepts units, as in 64kB or 4MiB */
    P2P_OPT_RATE    /* double in bytes per second; accepts units, as in 10Mbps or 1MB/s */
} p2p_option_type;

/** An absolute count, or a fraction of a dimension that is not yet known. This struct never changes. */
typedef struct {
    uint64_t count; /* used if `share` is 0 */
    double share;   /* a fraction in (0, 1], or 0 */
} p2p_count;

/** The stored value of an integer or Boolean option that is set to "auto". */
#define P2P_AUTO_INT INT64_MIN

/** Return non-zero if a floating-point option is set to auto. */
static inline int
p2p_is_auto(double value)
{
    return isnan(value);
}

/**
 * Return the multiplier of an automatic option. It is 4 for "auto*4" and 1 for "auto". The value must satisfy
 * p2p_is_auto, because the multiplier is stored in the payload of the NaN.
 */
static inline double
p2p_auto_factor(double value)
{
    uint64_t bits;
    uint32_t low;
    float factor;

    memcpy(&bits, &value, sizeof bits);
    low = (uint32_t)bits;
    memcpy(&factor, &low, sizeof factor);
    return low != 0 ? (double)factor : 1;
}

/**
 * One row of an option table. The table ends with a row whose `key` is NULL.
 *
 * Bounds are inclusive unless `min` starts with "(" or `max` ends with ")", as in "(0" and "1)". The value "auto" is
 * accepted only if it is the default. P2P_OPT_CHOICE lists its choices in `min`, as in "auto|fixed|gaps", and has no
 * `max`. The default and bounds of a time, size or rate may include units.
 *
 * This struct never changes.
 */
typedef struct {
    const char *key; /* the name, optionally followed by aliases, as in "lambda|lam" */
    p2p_option_type type;
    const char *value;     /* the default, as a user would write it */
    const char *min, *max; /* NULL: no bound on that side */
    const char *help;
    size_t offset; /* byte offset of the value in the parameter struct */
} p2p_option;

/** The name, documentation and options of a method, compressor or aggregator. This struct never changes. */
typedef struct {
    const char *name;          /* such as "topk" */
    const char *help;          /* one-line summary for `p2popt list` */
    const char *source;        /* citation for the algorithm */
    const p2p_option *options; /* the option table, or NULL */
    size_t param_size;         /* size in bytes of the parameter struct that receives the options */
} p2p_component_info;

/** Resolve a count for a given dimension. The result is the count or ceil(share * dim), clamped to [1, dim]. */
P2P_API size_t p2p_count_of(p2p_count count, size_t dim);

#ifdef __cplusplus
}
#endif
#endif
