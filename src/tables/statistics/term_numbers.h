/* Names the numeric fields of a term, for coefficient tables in JSON and CSV. */
#ifndef P2PI_TERM_NUMBERS_H
#define P2PI_TERM_NUMBERS_H

#include <p2popt/internal/statistics.h>
#include <stdbool.h>
#include <stdio.h>

/** A number of a struct, with its name. A list ends with a NULL name. */
typedef struct {
    const char *name;
    size_t offset;
} p2pi_named_number;

#define P2PI_NUMBER(type, member) #member, offsetof(type, member)

extern const p2pi_named_number p2pi_term_numbers[];

static inline double
p2pi_named_number_get(const p2pi_named_number *number, const void *object)
{
    return *(const double *)((const char *)object + number->offset);
}

#define P2PI_FEW_ROWS_CAVEAT                                                                                         \
    "the fit uses less than half of the rows, because the others have missing values: it may not hold for them"

#define P2PI_DEPENDENT_CAVEAT                                                                                        \
    "these terms have no estimate, as they have no rows, are nearly constant, or follow from earlier terms"

/** Complete a term. error is NaN if it has none. degrees: of Student's t, or NaN. */
p2p_term p2pi_term_make(const char *name, double estimate, double error, double degrees, bool has_ratio);

/** Write a field of CSV, in quotes if it needs them. */
void p2pi_csv_put_text(FILE *stream, const char *text);

#endif
