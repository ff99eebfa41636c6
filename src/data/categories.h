/*
 * The groups of rows that a sum over one column can single out.
 *
 *     a column of text                            each level, and the missing values, which are 0 in all its features
 *     a label with classes                        each class
 *     a column with one number                    this number, and the missing values, which get the pooled mean
 *     a column of numbers with a common value     this value, and all other values. A column of 0 and 1 is such a column
 *     another column of numbers                   all rows that have a value
 *
 * A value is common if half of the rows have it, and the column has at most P2PI_CODES_MAX distinct values.
 */
#ifndef P2PI_CATEGORIES_H
#define P2PI_CATEGORIES_H

#include "data/scan.h"

/** The categories of one column. They point into the scan, and are valid until its second pass. */
typedef struct {
    const p2pi_scan *scan;
    size_t column; /* of the profile */
    enum { P2PI_BY_LEVEL, P2PI_BY_CLASS, P2PI_BY_COMMON_VALUE, P2PI_BY_PRESENCE } kind;
    size_t count;
    size_t common; /* index of the common value among the codes */
} p2pi_categories;

p2pi_categories p2pi_categories_of(const p2pi_scan *scan, size_t column);

/** The category of a value of a record, or self->count if it has none. */
size_t p2pi_category_of(const p2pi_categories *self, double value);

/** Returns a category with at least one and fewer than `least` rows, or self->count. */
size_t p2pi_category_below(const p2pi_categories *self, size_t least);

/** Returns 1 for the category of the missing values. */
int p2pi_category_is_missing(const p2pi_categories *self, size_t category);

/** A category in a message, such as `the level "male"` or `the value 1`. */
void p2pi_category_mention(const p2pi_categories *self, size_t category, char *text, size_t cap);

#endif
