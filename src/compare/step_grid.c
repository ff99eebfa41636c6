/* Adds the default step-size grid to a method spec. */
#include "core/base/decimal.h"
#include "core/base/host.h"
#include "core/base/spec.h"

#include <p2popt/internal/comparison.h>
#include <p2popt/internal/listing.h>

static const p2p_component_info *
method_at(size_t index)
{
    return p2p_family_entry(P2P_FAMILY_METHOD, index);
}

/* Returns true if `name` is among `names`, the aliases of an option separated by '|'. */
static bool
has_name(const char *names, const char *name, size_t length)
{
    for (;; names += strcspn(names, "|") + 1) {
        if (strcspn(names, "|") == length && strncmp(names, name, length) == 0)
            return true;
        if (strchr(names, '|') == NULL)
            return false;
    }
}

static const p2p_option *
step_option(const p2p_component_info *entry)
{
    for (const p2p_option *o = entry->options; o != NULL && o->key != NULL; o++)
        if (has_name(o->key, "step", strlen("step")))
            return o;
    return NULL;
}

/* Returns the value of an option in a spec, or NULL. Parentheses contain the options of other specs. */
static const char *
find_value(const char *spec, const p2p_option *option)
{
    int depth = 0;

    for (const char *at = strchr(spec, ':'); at != NULL && *at != '\0'; at++) {
        const size_t length = strcspn(at + 1, "=,");

        depth += (*at == '(') - (*at == ')');
        const bool begins_option = depth == 0 && (*at == ',' || at == strchr(spec, ':'));
        if (begins_option && at[length + 1] == '=' && has_name(option->key, at + 1, length))
            return at + length + 2;
    }
    return NULL;
}

/*
 * Copy `spec`, turning the option value at `value` into a grid: 0.1 becomes {0.1}, and auto becomes auto*{1}. Returns
 * the length of the result.
 */
static int
print_grid(char *out, size_t capacity, const char *spec, const char *value)
{
    const bool automatic = strncmp(value, "auto", 4) == 0, has_factor = automatic && value[4] == '*';
    const char *number = value + 4 * automatic + has_factor;
    const int length = (int)strcspn(number, ",");

    return p2pi_print(out, capacity, "%.*s%s%.*s}%s", (int)(number - spec), spec,
                      automatic && !has_factor ? "*{1" : "{", length, number, number + length);
}

p2p_status
p2p_step_grid(char *out, size_t capacity, const char *method)
{
    char spec[2 * P2PI_SPEC_MAX];
    const p2p_option *option;
    p2pi_span name, options;
    size_t index;
    int length;

    if (out == NULL || method == NULL)
        return p2pi_fail_null(__func__);
    p2pi_spec_split(p2pi_span_of(method), &name, &options);
    P2P_TRY(p2pi_spec_find("method", name, method_at, &index));
    if (strlen(method) >= P2PI_SPEC_MAX)
        return p2p_fail(P2P_EINVAL, "method \"%.40s...\": expected fewer than %d bytes", method, P2PI_SPEC_MAX);
    option = step_option(method_at(index));
    if (option == NULL || strchr(method, '{') != NULL) {
        length = p2pi_print(out, capacity, "%s", method);
    } else if (find_value(method, option) != NULL) {
        length = print_grid(out, capacity, method, find_value(method, option));
    } else {
        p2pi_print(spec, sizeof spec, "%s%cstep=%s", method, strchr(method, ':') != NULL ? ',' : ':', option->value);
        length = print_grid(out, capacity, spec, strrchr(spec, '=') + 1);
    }
    if ((size_t)length >= capacity)
        return p2p_fail(P2P_ENOSPC, "method \"%s\": its grid needs %d bytes, not %zu", method, length + 1, capacity);
    return P2P_OK;
}
