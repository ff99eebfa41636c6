/* The registry of built-in problems, and their shared helpers. */
#ifndef P2PI_BUILT_IN_H
#define P2PI_BUILT_IN_H

#include "core/problem/problems.h"
#include "tables/data/dataset.h"
#include "tables/problems/predictor.h"
#include "tables/problems/regression.h"

#include <p2popt/unstable/spec_traits.h>

/** As p2p_spec_parse. */
p2p_status p2pi_problem_spec(const char *text, p2p_spec *out);

/** The vtable for a parsed problem spec. */
static inline const p2pi_problem_vt *
p2pi_problem_row(const p2p_spec *spec)
{
    return (const p2pi_problem_vt *)spec->row;
}

/** Index function of the family. */
const p2p_component_info *p2pi_problem_entry(size_t i);

/** Get an integer, Boolean or choice option of a parsed spec. *value is unchanged if it has none. P2P_ENOMEM. */
p2p_status p2pi_problem_option(const p2p_spec *spec, const char *key, int64_t *value);

/** Returns true if the loss of this spec takes its labels as classes, and false for numbers or an invalid spec. */
bool p2pi_problem_has_classes(const char *spec);

/*
 * p2p_problem_new_builtin finds these two options by their names. It replaces auto before `open`, and applies the
 * weights.
 */
enum { P2PI_WEIGHTS_AUTO, P2PI_WEIGHTS_NODES, P2PI_WEIGHTS_SAMPLES };
#define P2PI_WEIGHTS_OPTION(type, field)                                                                             \
    {                                                                                                                \
        "weights", P2P_OPT_CHOICE, "auto", "auto|nodes|samples", NULL,                                               \
            "give all nodes or all samples equal weight in f; auto: samples for tabular data", offsetof(type, field) \
    }
#define P2PI_INTERCEPT_OPTION(type, field)                                                                           \
    {                                                                                                                \
        "intercept", P2P_OPT_BOOL, "auto", NULL, NULL,                                                               \
            "add an unregularised constant term; auto: yes for tabular data", offsetof(type, field)                  \
    }

/**
 * Returns the mean number of entries of x that the gradient of one sample uses. It is below dim only for sparse rows.
 */
double p2pi_problem_row_entries(const p2p_problem *self);

/** n numbers in the arena, uniform in [low, high), from a round of the node's data stream. P2P_ENOMEM. */
p2p_status p2pi_problem_draw(p2p_problem *self, uint32_t round, size_t n, double low, double high, double **out);
/** 0.1 times normal numbers of the seed, the same at all nodes. */
void p2pi_problem_small_start(p2p_problem *self, double *x);
/** Store a copy of the text as the problem's notice. P2P_ENOMEM. */
p2p_status p2pi_problem_set_notice(p2p_problem *self, const char *text);

/**
 * The samples' classes as 0 .. *count - 1, for members with data.
 *
 * @param requested the option classes: P2P_AUTO_INT, or how many. At least two. P2P_EINVAL, P2P_ENOMEM.
 */
p2p_status p2pi_problem_classes(p2p_problem *self, int64_t requested, size_t *count, const uint32_t **labels);
/**
 * The samples' classes as sign = label * scale + shift, with the sign -1 or +1.
 *
 * @param positive the class with the sign +1; "": the evident one (tables/data/classes.h), or else the second one.
 * @param is_event the model reports the odds of this class, so a text that is not evident must be named.
 * @return P2P_OK; P2P_EINVAL; P2P_ENOMEM.
 */
p2p_status p2pi_problem_signs(p2p_problem *self, const char *positive, bool is_event, double *scale, double *shift);
/**
 * For `constants` of a model whose Hessians are bounded by a multiple of A'A / rows, with this largest eigenvalue.
 */
p2p_status p2pi_problem_measure_diagonal(p2p_problem *self, const p2pi_rows *a, double largest);
/** Returns the largest norm of a row, after its columns are centred. centres may be NULL. */
double p2pi_longest_row(const p2pi_rows *a, const p2pi_scales *centres);
/** Returns the length of one row, in the same variables. */
double p2pi_row_length(const p2pi_rows *a, size_t row, const p2pi_scales *centres);

#endif
