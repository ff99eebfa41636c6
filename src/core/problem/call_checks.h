/**
 * Steps common to every evaluation of a problem: validating the shapes and the result, and converting the element
 * type. Built-in problems compute in double precision, so float vectors are converted through scratch memory.
 */
#ifndef P2PI_CALL_CHECKS_H
#define P2PI_CALL_CHECKS_H

#include "core/base/fail.h"
#include "core/problem/problems.h"

/** Returns the index of the layer that has this entry of x. */
size_t p2pi_layer_of_entry(const p2p_problem *self, size_t entry);

/** The vector "what" has the problem's length and type, or P2P_EINVAL. */
p2p_status p2pi_call_shape(const p2p_problem *self, const char *what, size_t dim, p2p_dtype type);
/** idx names samples that exist; NULL stands for all. P2P_EINVAL. */
p2p_status p2pi_call_samples(const p2p_problem *self, const size_t *idx, size_t count);
/** Check the result g of a call at x. P2P_EDIVERGED or P2P_EUSER, as in p2p_problem_grad. */
p2p_status p2pi_call_finite(const p2p_problem *self, const char *what, p2p_view x, p2p_view g);
/** P2P_ENOTSUP: the problem offers no "what". */
p2p_status p2pi_call_lacks(const p2p_problem *self, const char *what);
/** Returns the status of an application callback, adding the callback's name to any error message. */
p2p_status p2pi_call_user(const char *what, p2p_status st);
/** Invoke a callback in the vtable of a user-defined problem. */
#define P2PI_CALL_USER(self, member, ...)                                                                            \
    p2pi_call_user(#member, P2PI_CALLBACK((self)->user.member((self)->user_data, __VA_ARGS__)))

/** x as doubles: its own, or converted into scratch. */
const double *p2pi_call_entries(p2p_view x, double *scratch);
/** Where to compute g in doubles: its own memory, or scratch. */
double *p2pi_call_buffer(p2p_vec g, double *scratch);
/** g = weight times what was computed, in the node's type. */
void p2pi_call_deliver(const p2p_problem *self, p2p_vec g, double *computed);

#endif
