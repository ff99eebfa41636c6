/* Interprets labels as the classes of a classifier (classes.h). */
#include "tables/data/classes.h"

#include "core/base/numeric/ascending.h"
#include "tables/data/table/cells.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

bool
p2pi_class_list_has(const p2pi_class_list *self, double label)
{
    return bsearch(&label, self->values, self->count, sizeof label, p2pi_ascending) != NULL;
}

/* Keeps the list sorted, and empties it if a label cannot be a class or there are too many classes. */
void
p2pi_class_list_add(p2pi_class_list *self, const double *labels, size_t count)
{
    const double class_label_max = 1e9;
    for (size_t i = 0, at; i < count; i++) {
        const bool is_class = labels[i] == floor(labels[i]) && fabs(labels[i]) <= class_label_max;

        if (is_class && p2pi_class_list_has(self, labels[i]))
            continue;
        if (!is_class || self->count == P2PI_CLASSES_MAX) {
            self->count = 0;
            return;
        }
        for (at = self->count++; at > 0 && self->values[at - 1] > labels[i]; at--)
            self->values[at] = self->values[at - 1];
        self->values[at] = labels[i];
    }
}

p2pi_classes
p2pi_classes_of(const double *labels, size_t count)
{
    p2pi_class_list list = { 0 };

    p2pi_class_list_add(&list, labels, count);
    return list.count > 0 ? (p2pi_classes){ .count = list.count,
                                            .low = list.values[0],
                                            .high = list.values[list.count - 1],
                                            .partial = 0 }
                          : (p2pi_classes){ 0 };
}

static bool
within(const p2pi_classes *c, double low, double high)
{
    const bool has_low = c->low == low || c->low == high;
    const bool has_high = c->high == low || c->high == high;

    return c->count > 0 && has_low && has_high;
}

static p2p_status
refuse_labels(const p2pi_classes *c, const char *expected)
{
    if (c->count == 0)
        return p2p_fail(P2P_EINVAL,
                        "labels: not integers, or more than %d distinct ones: expected %s; by default, "
                        "labels are read from the first column, and csv:label=last:FILE reads the last",
                        P2PI_CLASSES_MAX, expected);
    return p2p_fail(P2P_EINVAL, "labels: %zu distinct from %g to %g: expected %s%s", c->count, c->low, c->high,
                    expected,
                    c->high > (double)c->count ? "; in a CSV file, text=COLUMN treats any values as classes" : "");
}

/* Finds the map label * scale + shift that takes the labels -1/+1, 0/1 or 1/2 to -1/+1. `partial` means that only one
 * node's labels are known, in which case 1/2 is rejected because the label 1 would be ambiguous. */
p2p_status
p2pi_classes_signs(const p2pi_classes *self, double *scale, double *shift)
{
    *scale = 1;
    *shift = 0;
    if (self->count <= 2 && within(self, -1, 1))
        return P2P_OK;
    *scale = 2;
    *shift = -1;
    if (self->count <= 2 && within(self, 0, 1))
        return P2P_OK;
    if (self->partial)
        return refuse_labels(self, "-1 and +1, or 0 and 1, if each node has its own data");
    *shift = -3;
    if (self->count <= 2 && within(self, 1, 2))
        return P2P_OK;
    return refuse_labels(self, "two classes: -1 and +1, 0 and 1, or 1 and 2; softmax takes more classes");
}

/* Returns true if the two labels leave no doubt that `yes` is the positive class (the "event"). */
bool
p2pi_event_is_evident(const char *no, const char *yes)
{
    static const char *const pairs[][2] = { { "no", "yes" }, { "n", "y" }, { "false", "true" } };
    double low, high;

    for (size_t i = 0; i < sizeof pairs / sizeof *pairs; i++)
        if (strcasecmp(no, pairs[i][0]) == 0 && strcasecmp(yes, pairs[i][1]) == 0)
            return true;
    return p2pi_cell_number(no, &low) && p2pi_cell_number(yes, &high) && low < high;
}

p2p_status
p2pi_event_require_evident(const char *a, const char *b, const char *problem)
{
    if (p2pi_event_is_evident(a, b) || p2pi_event_is_evident(b, a))
        return P2P_OK;
    return p2p_fail(
        P2P_EINVAL,
        "the labels are \"%.64s\" and \"%.64s\": expected the event in the problem, as in %s:positive=TEXT", a, b,
        problem);
}

/* Finds the map label * scale + shift that takes the labels 0..K-1, 1..K or -1/+1 to class numbers from 0. */
p2p_status
p2pi_classes_numbers(const p2pi_classes *self, size_t *count, double *scale, double *shift)
{
    char expected[128];
    double most;

    *scale = 1;
    *shift = self->low >= 1 && !self->partial ? -1 : 0;
    if (self->count == 2 && self->low == -1 && self->high == 1) {
        *scale = 0.5;
        *shift = 0.5;
    }
    most = self->high * *scale + *shift + 1;
    if (self->count > 0 && self->low * *scale + *shift >= 0) {
        if (*count == 0 && (double)self->count == most)
            *count = self->count;
        if ((double)*count >= most)
            return P2P_OK;
    }
    if (*count == 0)
        return refuse_labels(self, self->partial ? "0 to K-1, and classes=K if a node lacks some classes"
                                                 : "0 to K-1 or 1 to K, none missing (or classes=K)");
    if (self->partial)
        snprintf(expected, sizeof expected, "0 to %zu, because classes=%zu", *count - 1, *count);
    else
        snprintf(expected, sizeof expected, "0 to %zu or 1 to %zu, because classes=%zu", *count - 1, *count, *count);
    return refuse_labels(self, expected);
}
