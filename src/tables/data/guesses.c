/* Notices about guesses that the reader made (guesses.h). */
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

void
p2pi_guess_warn(p2pi_guesses *self, const char *text)
{
    if (self->warnings == P2PI_GUESSES_MAX)
        return;
    self->count += self->count < P2PI_GUESSES_MAX;
    for (size_t i = self->count - 1; i > self->warnings; i--)
        memcpy(self->text[i], self->text[i - 1], P2PI_NOTICE_MAX);
    p2pi_print(self->text[self->warnings++], P2PI_NOTICE_MAX, "%s", text);
}

/* Records the name of the column that caused an error, truncated at a UTF-8 character boundary. */
void
p2pi_guess_blame(p2pi_guesses *self, p2pi_span name)
{
    size_t len = name.len < sizeof self->culprit ? name.len : sizeof self->culprit - 1;

    while (len > 0 && len < name.len && (name.at[len] & 0xc0) == 0x80)
        len--;
    p2pi_print(self->culprit, sizeof self->culprit, "%.*s", (int)len, name.at);
}
