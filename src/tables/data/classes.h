/* Interprets labels as the classes of a classifier. */
#ifndef P2PI_CLASSES_H
#define P2PI_CLASSES_H

#include <p2popt/status.h>
#include <stddef.h>

enum { P2PI_CLASSES_MAX = 1000 };

/** Distinct labels in ascending order. */
typedef struct {
    size_t count;
    double values[P2PI_CLASSES_MAX];
} p2pi_class_list;

/** Add labels. The list becomes empty if a label is not an integer, or if there are too many. */
void p2pi_class_list_add(p2pi_class_list *self, const double *labels, size_t count);
bool p2pi_class_list_has(const p2pi_class_list *self, double label);

/** The size and the ends of such a list. */
typedef struct {
    size_t count;
    double low, high;
    int partial; /* other nodes may have more classes. The labels then never count from 1 */
} p2pi_classes;

p2pi_classes p2pi_classes_of(const double *labels, size_t count);

/** Map the labels -1 and +1, 0 and 1, or 1 and 2 to -1 and +1: sign = label * scale + shift. P2P_EINVAL. */
p2p_status p2pi_classes_signs(const p2pi_classes *self, double *scale, double *shift);

/** P2P_EINVAL, with the option of this problem as the remedy, unless one of the two texts is evidently the event. */
p2p_status p2pi_event_require_evident(const char *a, const char *b, const char *problem);
/** Returns true for a pair such as "no" and "yes" (in this order, ignoring case), or for two ascending numbers. */
bool p2pi_event_is_evident(const char *no, const char *yes);

/**
 * Map the labels 0 .. K-1, 1 .. K, or -1 and +1 to 0 .. K-1: class = label * scale + shift. P2P_EINVAL.
 *
 * @param count K. If it is 0, it is set to the number of classes, and no class may be missing.
 */
p2p_status p2pi_classes_numbers(const p2pi_classes *self, size_t *count, double *scale, double *shift);

#endif
