/* The list of columns that differ suspiciously between sites. Merging lists gives the same result in any order. */
#ifndef P2PI_DIFFERENCES_H
#define P2PI_DIFFERENCES_H

#include "core/base/cursor.h"
#include "tables/data/guesses.h"

#include <p2popt/schema.h>

typedef enum {
    P2PI_DIFFERS_EMPTY,    /* the site has few or no values */
    P2PI_DIFFERS_CASE,     /* two levels differ only in case or in separators */
    P2PI_DIFFERS_LEVELS,   /* the site has a level or a code in place of another one */
    P2PI_DIFFERS_CONSTANT, /* the site has only one value */
    P2PI_DIFFERS_CLASSES,  /* a class of the label is much more or less frequent than at the other sites */
    P2PI_DIFFERS_UNITS,    /* the numbers of the site have another size than those of all other sites */
    P2PI_DIFFERS_GROUPS,   /* the numbers have different sizes, and no single site stands out. The rank is 0 */
    /* in a robust swarm: at most f sites have other values, or a level, and this is one of them */
    P2PI_DIFFERS_ALONE,
    /* in a robust swarm: all statistics equal those of a site with a lower rank. The column is 0 */
    P2PI_DIFFERS_COPY,
    P2PI_DIFFERS_PAST,     /* continuous mode: the site's new values differ from the pooled ones of the first start */
    P2PI_DIFFERS_EXCLUDED, /* in a robust swarm: the site has a contradiction, and counts as a fault */
    /* These fail the run (contradictions.h). The site fits the others only if its column is converted or swapped. */
    P2PI_CONTRADICTS_UNITS,
    P2PI_CONTRADICTS_CODES,
    P2PI_DIFFERS_NOT
} p2pi_difference_kind;

typedef struct {
    uint32_t column; /* 0: the label; else from 1 in the schema */
    uint32_t kind, rank;
} p2pi_difference;

enum { P2PI_DIFFERENCES_MAX = 256, P2PI_DIFFERENCE_BYTES = 9 };

/** Zero it first. Contradictions come first, and then it is sorted by column, kind and rank. A full list keeps its first entries. */
typedef struct p2pi_differences {
    size_t count;
    p2pi_difference of[P2PI_DIFFERENCES_MAX];
} p2pi_differences;

/** Returns true if the list has changed. */
bool p2pi_differences_add(p2pi_differences *self, p2pi_difference difference);

bool p2pi_differences_has(const p2pi_differences *self, p2pi_difference difference);

/** Returns the first contradiction, or NULL if there is none or self is NULL. */
const p2pi_difference *p2pi_differences_contradiction(const p2pi_differences *self);
/** Fail with P2P_EREFUSED and a message that names the site and the column, whose name may be NULL. */
p2p_status p2pi_contradiction_refuse(const p2pi_difference *contradiction, const char *column, const char *site);
/** The same for the first contradiction of a list, which may be NULL. Returns P2P_OK if there is none. */
p2p_status p2pi_differences_refuse(const p2pi_differences *self, const p2p_schema *schema);

/** Each entry has its column (4 bytes), its kind (1) and its rank (4). */
void p2pi_differences_write(p2pi_writer *w, const p2pi_differences *self);
/** Read and check all remaining bytes. `columns` includes the label. Returns false if they are invalid. */
bool p2pi_differences_read(p2pi_reader *r, p2pi_differences *out, size_t columns, size_t nodes);

/** Write the warning for entry i. Returns false if it needs none, because it is a contradiction or another entry names the site. */
bool p2pi_differences_explain(const p2pi_differences *self, size_t i, const p2p_schema *schema,
                              char text[P2PI_NOTICE_MAX]);

#endif
