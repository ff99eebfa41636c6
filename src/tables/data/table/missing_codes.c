/* Detects sentinel numbers that probably mean a missing value, such as -99 in a column of weights (missing_codes.h).
 * Such a number is called a "code". tails[0] holds the smallest distinct values of a column, and tails[1] the negated
 * largest ones, both in ascending order. */
#include "tables/data/table/missing_codes.h"

#include "core/base/decimal.h"

#include <math.h>
#include <string.h>

/* The "gap" is the distance of a value from the rest of its column. A value with the typical digits of a code needs a
 * gap as wide as the range of the rest, as 9 has among the answers 1 to 5. The factors were chosen by hand. */
enum { FAR_RANGES = 10 }; /* Any other value needs this multiple, which a long tail hardly reaches twice. */
enum { FAR_STEPS = 5 };   /* A lone negative code needs this multiple of the next step, unlike -1 in -1, 0, 1, 2. */

static void
insert(p2pi_tail *self, double value)
{
    size_t k = 0;

    while (k < self->count && self->of[k].value < value)
        k++;
    if (k == self->count || self->of[k].value != value) {
        self->count += self->count < P2PI_EXTREMES;
        memmove(self->of + k + 1, self->of + k, (self->count - 1 - k) * sizeof *self->of);
        self->of[k].value = value;
        self->of[k].rows = 0;
    }
    self->of[k].rows++;
}

void
p2pi_extremes_add(p2pi_extremes *self, double value)
{
    for (size_t side = 0; side < 2; side++) {
        p2pi_tail *tail = &self->tails[side];
        const double own = side == 0 ? value : -value;

        if (tail->count < P2PI_EXTREMES || own <= tail->of[P2PI_EXTREMES - 1].value)
            insert(tail, own);
    }
}

/* People choose 9, 99.9, 998 or 7777, and round negative numbers such as -200. */
static bool
has_digits_of_code(double value)
{
    char text[32];

    p2pi_print(text, sizeof text, "%.7g", fabs(value));
    const char *after_nines = text + strspn(text, "9.");
    const size_t len = strlen(text);

    if (text[0] == '9' && (after_nines[0] == '\0' || (after_nines[0] >= '6' && after_nines[1] == '\0')))
        return true;
    if (len > 1 && (strspn(text, "7") == len || strspn(text, "8") == len))
        return true;
    return value <= -100 && strspn(text + 1, "0") == len - 1;
}

static bool
is_usual_code(const p2pi_extremes *self, size_t side, size_t k)
{
    const p2pi_tail *tail = &self->tails[side];

    return k + 2 < tail->count && has_digits_of_code(side == 0 ? tail->of[k].value : -tail->of[k].value);
}

/*
 * Returns true if the first `codes` values of a tail lie far from the rest, which may have a code at its other end.
 */
static bool
is_far(const p2pi_extremes *self, size_t side, size_t codes)
{
    const p2pi_tail *tail = &self->tails[side], *other = &self->tails[!side];
    const double edge = tail->of[codes].value, gap = edge - tail->of[codes - 1].value;
    const double range = -other->of[is_usual_code(self, !side, 0)].value - edge;
    const bool is_only_negative = side == 0 && tail->of[codes - 1].value < 0 && edge >= 0;

    if (!(range > 0))
        return false;
    if (!is_usual_code(self, side, 0))
        return tail->count == P2PI_EXTREMES && gap >= FAR_RANGES * range;
    return gap >= range || (is_only_negative && gap >= FAR_STEPS * (tail->of[codes + 1].value - edge));
}

/* Sets *code to the most extreme value on this side, and returns its row count if it looks like a code, or else 0. A
 * questionnaire may use two adjacent codes, such as 998 for a refusal and 999. */
size_t
p2pi_extremes_code(const p2pi_extremes *self, size_t side, double *code)
{
    const p2pi_tail *tail = &self->tails[side];

    *code = side == 0 ? tail->of[0].value : -tail->of[0].value;
    if (tail->count < 3 || tail->of[0].rows < 2 || *code == 0)
        return 0;
    if (is_far(self, side, 1) ||
        (is_usual_code(self, side, 0) && is_usual_code(self, side, 1) && is_far(self, side, 2)))
        return tail->of[0].rows;
    return 0;
}
