/* A false assertion in a test, a fuzz target, the simulation, or a build with sanitizers. */
#include "core/base/assertion.h"

#include <stdio.h>
#include <stdlib.h>

void
p2pi_assertion_failed(const char *file, int line, const char *condition)
{
    fprintf(stderr, "%s:%d: assertion failed: %s\n", file, line, condition);
    abort();
}
