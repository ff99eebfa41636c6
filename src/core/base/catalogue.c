/* The names in the catalogue. A build without it needs them to tell an omitted name from a misspelt one. */
#include "core/base/catalogue.h"

#include <string.h>

#undef P2P_CATALOGUE
#define P2P_CATALOGUE(name, row) name,
#define P2P_METHOD(...)
#define P2P_COMPRESSOR(...)
#define P2P_COMPRESSOR_ALIAS(...)
#define P2P_AGGREGATOR(...)

static const char *const methods[] = {
#include "methods.def"
    NULL
};
static const char *const compressors[] = {
#include "compressors.def"
    NULL
};
static const char *const aggregators[] = {
#include "aggregators.def"
    NULL
};

static bool
contains(const char *const *names, p2pi_span name)
{
    while (*names != NULL && !p2pi_span_is(name, *names))
        names++;
    return *names != NULL;
}

bool
p2pi_catalogue_has(const char *family, p2pi_span name)
{
    if (strcmp(family, "method") == 0)
        return contains(methods, name);
    if (strcmp(family, "compressor") == 0)
        return contains(compressors, name);
    return strcmp(family, "aggregator") == 0 && contains(aggregators, name);
}
