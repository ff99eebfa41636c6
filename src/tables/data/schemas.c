/* Validates and copies schemas (schemas.h). */
#include "tables/data/schemas.h"

#include "core/base/sized.h"

#include <math.h>
#include <stdint.h>
#include <string.h>

static bool
is_valid(const p2p_column *c, const p2p_column *first)
{
    if ((c->name == NULL) != (first->name == NULL))
        return false;
    if (c->level_count > 0)
        return c->levels != NULL;
    return !isinf(c->mean) && isfinite(c->offset) && isfinite(c->scale) && c->scale > 0;
}

p2p_status
p2pi_schema_take(p2p_schema *out, const p2p_schema *given)
{
    size_t features = 0;

    P2P_TRY(p2pi_sized_read("schema", given, P2PI_SIZE_WITH(p2p_schema, site_names), out, sizeof *out));
    for (size_t i = 0; i < out->column_count; i++) {
        if (!is_valid(&out->columns[i], out->columns))
            return p2p_fail(P2P_EINVAL,
                            "schema: column %zu: expected levels, or finite numbers with a spread above 0, and names "
                            "for all columns or none",
                            i);
        features += out->columns[i].level_count > 0 ? out->columns[i].level_count : 1;
    }
    if (out->features > INT32_MAX)
        return p2p_fail(P2P_EINVAL, "schema: %zu features: expected at most %d", out->features, INT32_MAX);
    if (features > 0 && features != out->features)
        return p2p_fail(P2P_EINVAL, "schema: %zu features: expected the %zu of its columns", out->features, features);
    return P2P_OK;
}

static p2p_column
copy_column(p2p_column c, p2pi_arena *arena)
{
    const char **levels = p2pi_arena_array(arena, c.level_count, sizeof *levels);

    for (size_t i = 0; levels != NULL && i < c.level_count; i++)
        levels[i] = p2pi_arena_text(arena, c.levels[i]);
    c.levels = c.level_count > 0 ? levels : NULL;
    c.name = c.name != NULL ? p2pi_arena_text(arena, c.name) : NULL;
    return c;
}

p2p_status
p2pi_schema_keep(p2p_schema *self, p2pi_arena *arena)
{
    p2p_column *columns = p2pi_arena_array(arena, self->column_count, sizeof *columns);
    double *classes = p2pi_arena_array(arena, self->class_count, sizeof *classes);
    const char **units = p2pi_arena_array(arena, self->column_count, sizeof *units);

    if (columns == NULL || classes == NULL || units == NULL)
        return P2P_ENOMEM;
    for (size_t i = 0; i < self->column_count; i++) {
        columns[i] = copy_column(self->columns[i], arena);
        units[i] = self->units != NULL && self->units[i] != NULL ? p2pi_arena_text(arena, self->units[i]) : NULL;
    }
    self->units = units;
    self->columns = columns;
    self->label = copy_column(self->label, arena);
    self->classes =
        self->class_count > 0 ? memcpy(classes, self->classes, self->class_count * sizeof *classes) : NULL;
    return p2pi_arena_status(arena);
}
