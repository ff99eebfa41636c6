/*
 * A fast path for parsing the short decimals that dominate data files. A mantissa below 2^53 can be multiplied or
 * divided by a power of ten up to 10^22 in one correctly rounded operation. Longer fractions take a corrected division, and all other numbers fall back to strtod.
 *
 * Source: Clinger, "How to read floating point numbers accurately", PLDI 1990.
 */
#include "core/base/decimal.h"

#include <locale.h>
#include <math.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The mantissa overflows after this number of digits. */
enum { DIGITS_MAX = 19 };

static inline const char *
scan_digits(const char *at, uint64_t *mantissa)
{
    for (unsigned digit; (digit = (unsigned char)*at - (unsigned)'0') <= 9; at++)
        *mantissa = 10 * *mantissa + digit;
    return at;
}

/* An exponent counts only with digits of its own: "1e" is 1, followed by an e. */
static const char *
scan_exponent(const char *at, ptrdiff_t *exponent)
{
    const char *digits = at + 1;
    int sign = 1, value = 0;

    if (*at != 'e' && *at != 'E')
        return at;
    if (*digits == '+' || *digits == '-')
        sign = *digits++ == '-' ? -1 : 1;
    if (*digits < '0' || *digits > '9')
        return at;
    for (; *digits >= '0' && *digits <= '9'; digits++)
        if (value < 100000)
            value = 10 * value + (*digits - '0');
    *exponent += sign * value;
    return digits;
}

/* Inlined, this function would make every call of its caller save registers. */
__attribute__((noinline)) static double
slow(const char *text)
{
    locale_t plain = newlocale(LC_ALL_MASK, "C", (locale_t)0), before = uselocale(plain);
    double value = strtod(text, NULL);

    uselocale(before);
    freelocale(plain);
    return value;
}

/*
 * Divides a mantissa above 2^53, as in the 17 digits with which programs save a double. The remainder of a division is
 * exact in one fused operation, and gives a correction. Returns false if the result is too close to a tie for that.
 */
__attribute__((noinline)) static bool
divide_long(uint64_t mantissa, double power, double *value)
{
    const double margin = 0x1p-40; /* far above the relative error of the correction */
    const double high = (double)mantissa, low = (double)(int64_t)(mantissa - (uint64_t)high);
    const double quotient = high / power, correction = (fma(-quotient, power, high) + low) / power;

    *value = quotient + correction * (1 + margin);
    return *value == quotient + correction * (1 - margin);
}

double
p2pi_decimal(const char *text, const char **end)
{
    enum { EXACT_POWER_MAX = 22 };
    static const double ten[] = { 1e0,  1e1,  1e2,  1e3,  1e4,  1e5,  1e6,  1e7,  1e8,  1e9,  1e10, 1e11,
                                  1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18, 1e19, 1e20, 1e21, 1e22 };
    const bool negative = *text == '-';
    const char *first = text + (negative | (*text == '+'));
    uint64_t mantissa = 0;
    const char *point = scan_digits(first, &mantissa),
               *at = *point == '.' ? scan_digits(point + 1, &mantissa) : point;
    ptrdiff_t exponent = at > point ? point + 1 - at : 0;
    const ptrdiff_t digits = point - first - exponent;
    double value;

    if (digits == 0) {
        *end = text;
        return 0;
    }
    *end = scan_exponent(at, &exponent);
    /* Zeros before the first other digit do not overflow the mantissa. */
    if (digits > DIGITS_MAX && (*first != '0' || at - (first + strspn(first, "0.")) > DIGITS_MAX))
        return slow(text);
    if (exponent < -EXACT_POWER_MAX || exponent > EXACT_POWER_MAX)
        return slow(text);
    if (mantissa <= UINT64_C(1) << 53)
        value = exponent < 0 ? (double)(int64_t)mantissa / ten[-exponent] : (double)(int64_t)mantissa * ten[exponent];
    else if (exponent > 0 || !divide_long(mantissa, ten[-exponent], &value))
        return slow(text);
    return value * (1 - 2 * negative); /* a branch on the sign is hard to predict */
}

int
p2pi_print(char *text, size_t cap, const char *format, ...)
{
    va_list args;
    int len;

    va_start(args, format);
    len = p2pi_vprint(text, cap, format, args);
    va_end(args);
    return len;
}

int
p2pi_vprint(char *text, size_t cap, const char *format, va_list args)
{
    locale_t plain = newlocale(LC_ALL_MASK, "C", (locale_t)0), before = uselocale(plain);
    int len = vsnprintf(text, cap, format, args);

    uselocale(before);
    freelocale(plain);
    return len;
}
