/* A false assertion in the installed library, which must never end the program that uses it. */
#include "core/base/assertion.h"

void
p2pi_assertion_failed(const char *file, int line, const char *condition)
{
    (void)file;
    (void)line;
    (void)condition;
}
