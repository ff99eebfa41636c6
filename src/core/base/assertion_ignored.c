/* Ignores failed assertions, because the installed library must never terminate the application. */
#include "core/base/assertion.h"

void
p2pi_assertion_failed(const char *file, int line, const char *condition)
{
    (void)file;
    (void)line;
    (void)condition;
}
