/* Finds the name that is nearest to a misspelt word, by the optimal string alignment distance. */
#include <p2popt/internal/suggestion.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

enum { LONGEST = 64 };
/* A swap is the most likely typing error, and an abbreviation is more likely than two errors. */
enum { SWAP = 3, EDIT = 4, ABBREVIATION = 6 };

/* tolower would depend on the locale. */
static void
fold(char *out, const char *text, size_t len)
{
    for (size_t i = 0; i < len; i++)
        out[i] = (char)(text[i] >= 'A' && text[i] <= 'Z' ? text[i] - 'A' + 'a' : text[i]);
    out[len] = '\0';
}

static size_t
minimum(size_t a, size_t b)
{
    return a < b ? a : b;
}

/* Dynamic programming over prefixes. A transposition looks two rows back, so only three rows are kept. */
static size_t
edit_distance(const char *a, size_t m, const char *b, size_t n)
{
    size_t rows[3][LONGEST + 1] = { { 0 } };

    for (size_t j = 0; j <= n; j++)
        rows[0][j] = j * EDIT;
    for (size_t i = 1; i <= m; i++) {
        size_t *row = rows[i % 3], *above = rows[(i - 1) % 3];

        row[0] = i * EDIT;
        for (size_t j = 1; j <= n; j++) {
            row[j] = minimum(minimum(row[j - 1], above[j]) + EDIT, above[j - 1] + (a[i - 1] == b[j - 1] ? 0 : EDIT));
            if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
                row[j] = minimum(row[j], rows[(i - 2) % 3][j - 2] + SWAP);
        }
    }
    return rows[m % 3][n];
}

/* Returns SIZE_MAX if the name is not similar. */
static size_t
cost_of(const char *word, size_t m, const char *name, size_t n)
{
    char a[LONGEST + 1], b[LONGEST + 1];
    size_t cost;

    if (m == 0 || n == 0 || m > LONGEST || n > LONGEST)
        return SIZE_MAX;
    fold(a, word, m);
    fold(b, name, n);
    cost = edit_distance(a, m, b, n);
    if (m >= 3 && strstr(b, a) != NULL)
        return minimum(cost, ABBREVIATION + (strncmp(a, b, m) != 0));
    return cost <= m / 3 * EDIT || cost <= n / 3 * EDIT ? cost : SIZE_MAX;
}

static size_t
separator_length(const char *at)
{
    if (strncmp(at, " or ", 4) == 0)
        return 4;
    return strncmp(at, ", ", 2) == 0 ? 2 : *at == '|';
}

const char *
p2p_suggest(p2p_suggestion *best, const char *word, size_t len, const char *names)
{
    while (*names != '\0') {
        size_t n = 0, cost;

        while (names[n] != '\0' && separator_length(names + n) == 0)
            n++;
        cost = cost_of(word, len, names, n);
        if (cost < (best->text[0] != '\0' ? best->cost : SIZE_MAX)) {
            best->cost = cost;
            snprintf(best->text, sizeof best->text, "; did you mean %.*s?", (int)minimum(n, LONGEST), names);
        }
        names += n + separator_length(names + n);
    }
    return best->text;
}
