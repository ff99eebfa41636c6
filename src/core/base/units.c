/*
 * Parses quantities with units. "Mb" is used for both megabits and megabytes, and tc(8) reads "mbps" as megabytes per
 * second. A wrong guess would be off by a factor of 8, so such ambiguous units are rejected.
 */
#include "core/base/units_text.h"

#include "core/base/decimal.h"
#include "core/base/host.h"

#include <math.h>
#include <p2popt/internal/units.h>
#include <string.h>
#include <strings.h>

typedef struct {
    const char *name; /* NULL ends a table */
    double factor;
} unit;

static const unit times[] = { { "ns", 1e-9 }, { "us", 1e-6 }, { "µs", 1e-6 }, { "μs", 1e-6 }, /* micro sign and mu */
                              { "ms", 1e-3 }, { "s", 1 },     { "min", 60 },  { "h", 3600 },
                              { "d", 86400 }, { NULL, 0 } };

static const unit prefixes[] = { { "", 1 },        { "k", 1e3 },     { "K", 1e3 },     { "M", 1e6 },
                                 { "G", 1e9 },     { "T", 1e12 },    { "P", 1e15 },    { "Ki", 0x1p10 },
                                 { "Mi", 0x1p20 }, { "Gi", 0x1p30 }, { "Ti", 0x1p40 }, { NULL, 0 } };

/* The spellings of tc(8). They are valid only before "bit". */
static const unit small_prefixes[] = { { "m", 1e6 }, { "g", 1e9 }, { "t", 1e12 }, { NULL, 0 } };

/* ---- reading */

/* Returns the factor of the unit whose name, followed by `suffix`, is the text. Returns 0 if there is none. */
static double
factor_of(const unit *units, const char *text, const char *suffix)
{
    for (; units->name != NULL; units++) {
        const size_t len = strlen(units->name);

        if (strncmp(text, units->name, len) == 0 && strcmp(text + len, suffix) == 0)
            return units->factor;
    }
    return 0;
}

/* At most one term of each sum matches. */
static double
bytes_of(const char *name)
{
    return factor_of(prefixes, name, "B") +
           (factor_of(prefixes, name, "bit") + factor_of(small_prefixes, name, "bit")) / 8;
}

static double
bytes_per_second_of(const char *name)
{
    return bytes_of(name) + factor_of(prefixes, name, "B/s") +
           (factor_of(prefixes, name, "bit/s") + factor_of(small_prefixes, name, "bit/s") +
            factor_of(prefixes, name, "bps")) /
               8;
}

/* Returns the value of a unit in base units, or 0 if the kind has no such unit. */
static double
base_units_of(p2p_quantity kind, const char *name)
{
    switch (kind) {
    case P2P_TIME:
        return factor_of(times, name, "");
    case P2P_SIZE:
        return bytes_of(name);
    case P2P_BITS:
        return 8 * bytes_of(name);
    case P2P_RATE:
        return bytes_per_second_of(name);
    }
    return 0;
}

/* Returns the unit of a text, or NULL if the text does not begin with a number. One space may precede the unit. */
static const char *
split(const char *text, double *number)
{
    const char *end;

    *number = p2pi_decimal(text, &end);
    if (end == text || text[0] == '-')
        return NULL;
    return end + (end[0] == ' ' && end[1] != '\0');
}

static double
rounded(double value, int digits)
{
    char text[32];
    const char *end;

    p2pi_print(text, sizeof text, "%.*g", digits, value);
    return p2pi_decimal(text, &end);
}

bool
p2pi_quantity_read(p2p_quantity kind, const char *text, double *value)
{
    double number, factor;
    const char *name = split(text, &number);

    if (name == NULL || (factor = name[0] == '\0' ? 1 : base_units_of(kind, name)) == 0 || !isfinite(number * factor))
        return false;
    /* The product has a rounding error. Without it, 0.3ms and 0.0003 are the same double, which nodes compare. */
    if (factor != 1)
        number = rounded(number * factor, 15);
    if (isfinite(number))
        *value = number;
    return isfinite(number) != 0;
}

/* Whether a unit ends in b, b/s or bps, in either case. */
static bool
is_bits_or_bytes(const char *name)
{
    const char *b = strpbrk(name, "bB");

    return b != NULL && (b[1] == '\0' || strcmp(b + 1, "/s") == 0 || strcasecmp(b + 1, "ps") == 0);
}

const char *
p2pi_quantity_expected(p2p_quantity kind, const char *text)
{
    double number;
    const char *name = split(text, &number);

    if (kind == P2P_TIME)
        return "a time such as 30ms, 10s, 5min or 2h";
    if (name != NULL && is_bits_or_bytes(name) && bytes_per_second_of(name) == 0)
        return "an unambiguous unit, such as Mbit for bits or MB for bytes";
    return kind == P2P_RATE ? "a rate such as 10Mbps, 64kbit or 1MB/s" : "a size such as 64kB or 4MiB";
}

p2p_status
p2p_quantity_parse(p2p_quantity kind, const char *place, const char *text, double *value)
{
    if (place == NULL || text == NULL || value == NULL)
        return p2pi_fail_null(__func__);
    if (!p2pi_quantity_read(kind, text, value))
        return p2p_fail(P2P_EPARSE, "%s %.80s: expected %s", place, text[0] != '\0' ? text : "\"\"",
                        p2pi_quantity_expected(kind, text));
    return P2P_OK;
}

/* ---- writing */

/* Returns the units that the output uses, in ascending order. */
static const char *const *
printed_units(p2p_quantity kind)
{
    static const char *const names[][8] = {
        [P2P_TIME] = { "ns", "us", "ms", "s", "min", "h", "d" },
        [P2P_SIZE] = { "B", "kB", "MB", "GB", "TB", "PB" },
        [P2P_BITS] = { "bit", "kbit", "Mbit", "Gbit", "Tbit", "Pbit" },
        [P2P_RATE] = { "bit/s", "kbit/s", "Mbit/s", "Gbit/s", "Tbit/s", "Pbit/s" },
    };

    return names[kind];
}

/* Minutes, hours and days begin at 2, because 90 s is easier to read than 1.5 min. */
static bool
fills(p2p_quantity kind, const char *name, double value)
{
    const double factor = base_units_of(kind, name);

    return rounded(fabs(value) / factor, 3) >= (kind == P2P_TIME && factor > 1 ? 2 : 1);
}

p2p_quantity_text
p2p_quantity_format(p2p_quantity kind, double value)
{
    p2p_quantity_text text = { "-" };
    const char *const *name;

    if (!isfinite(value) || (unsigned)kind > P2P_RATE)
        return text;
    name = printed_units(kind);
    while (name[1] != NULL && fills(kind, name[1], value))
        name++;
    if (value == 0)
        p2pi_print(text.s, sizeof text.s, "0 %s", kind == P2P_TIME ? "s" : *name);
    else
        p2pi_print(text.s, sizeof text.s, "%.3g %s", value / base_units_of(kind, *name), *name);
    return text;
}
