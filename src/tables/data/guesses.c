#include "tables/data/guesses.h"

#include "core/base/decimal.h"

#include <string.h>

void
p2pi_guess(p2pi_guesses *self, const char *format, ...)
{
    va_list args;

    if (self->count == P2PI_GUESSES_MAX) {
        strcpy(self->text[self->count - 1], "further notices are not shown");
        return;
    }
    va_start(args, format);
    p2pi_vprint(self->text[self->count++], P2PI_NOTICE_MAX, format, args);
    va_end(args);
}
