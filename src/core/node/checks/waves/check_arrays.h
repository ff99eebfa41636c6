/* The positions of the arrays that follow the header of a CHECK message (check_message.h), before any compression. */
#ifndef P2PI_CHECK_ARRAYS_H
#define P2PI_CHECK_ARRAYS_H

#include "core/node/checks/common/check_message.h"
#include "core/node/checks/common/checker.h"

/** Offsets from the end of the header, where the vector begins. An absent array has the offset of the next one. */
typedef struct {
    size_t scores, sites, details, precond, missing, end;
} p2pi_check_arrays;

p2pi_check_arrays p2pi_check_arrays_of(const p2pi_checker *self, const p2pi_check_message *m);

#endif
