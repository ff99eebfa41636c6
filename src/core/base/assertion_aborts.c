/* Aborts on a failed assertion. Linked into the tests, the fuzz targets, the simulation and sanitizer builds. */
#include "core/base/assertion.h"

#include <stdio.h>
#include <stdlib.h>

void
p2pi_assertion_failed(const char *file, int line, const char *condition)
{
    fprintf(stderr, "%s:%d: assertion failed: %s\n", file, line, condition);
    abort();
}
