#include "common/plan_quantity.h"

#include <ctype.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

typedef struct {
    const char *name;
    double value;
} unit;

static double
quantity(const char *text, const char **end, const unit *units)
{
    char *behind;
    const double value = strtod(text, &behind);
    size_t letters = 0;

    *end = text;
    if (behind == text || !isfinite(value) || value < 0)
        return 0;
    while (isalpha((unsigned char)behind[letters]))
        letters++;
    for (; units->name != NULL; units++)
        if (strlen(units->name) == letters && strncmp(behind, units->name, letters) == 0) {
            *end = behind + letters;
            return value * units->value;
        }
    if (value == 0 && letters == 0)
        *end = behind;
    return 0;
}

double
quantity_bandwidth(const char *text, const char **end)
{
    static const unit units[] = { { "kbit", 1e3 / 8 * QUANTITY_GOODPUT },
                                  { "mbit", 1e6 / 8 * QUANTITY_GOODPUT },
                                  { "gbit", 1e9 / 8 * QUANTITY_GOODPUT },
                                  { "kB", 1e3 },
                                  { "MB", 1e6 },
                                  { "GB", 1e9 },
                                  { NULL, 0 } };
    const double value = quantity(text, end, units);

    if (value == 0)
        *end = text;
    return value;
}

double
quantity_seconds(const char *text, const char **end)
{
    static const unit units[] = { { "us", 1e-6 }, { "ms", 1e-3 }, { "s", 1 }, { NULL, 0 } };

    return quantity(text, end, units);
}
