/* Moves the indicator features and the classes of a data set to their places in another schema (recoded_rows.h). */
#include "tables/data/recoded_rows.h"

#include "tables/data/class_shares.h"
#include "tables/data/reference_levels.h"

#include <string.h>

/* Sets places[k] to the new index of feature k, or to P2PI_NO_WORD. */
static void
find_places(size_t *places, const p2p_schema *old, const p2pi_profile *profile)
{
    size_t first = 0;

    for (size_t i = 0; i < old->column_count; i++) {
        const p2pi_column_profile *c = &profile->columns[i + 1];

        if (c->level_count == 0)
            *places++ = first++;
        for (size_t k = 0; k < old->columns[i].level_count; k++) {
            const size_t level = p2pi_word_index_find(&c->by_level, old->columns[i].levels[k]);

            *places++ = level != P2PI_NO_WORD ? first + level : level;
        }
        first += c->level_count;
    }
    for (size_t k = 0; k < profile->width; k++)
        places[k] = k;
}

static double
new_label(double label, const p2p_schema *old, const p2pi_profile *profile)
{
    if (old->label.level_count == 0) {
        const bool is_known = profile->classes.count == 0 || p2pi_class_list_has(&profile->classes, label);

        return is_known ? label : profile->classes.values[0];
    }
    const size_t level = p2pi_word_index_find(&profile->columns[0].by_level, old->label.levels[(size_t)label]);

    return level != P2PI_NO_WORD ? (double)level : 0;
}

/* A row has one entry for a column, so its entries keep their order. */
static void
move_row(p2p_data *to, const p2pi_data_arrays *storage, const p2pi_rows *a, size_t j, const size_t *places)
{
    const bool is_dense = a->starts == NULL;
    const size_t first = is_dense ? j * a->cols : a->starts[j], end = is_dense ? first + a->cols : a->starts[j + 1];
    const size_t start = is_dense ? j * to->rows.cols : storage->starts[j];
    size_t count = 0;

    for (size_t k = first; k < end; k++) {
        const size_t place = places[is_dense ? k - first : a->columns[k]];

        if (place == P2PI_NO_WORD)
            continue;
        storage->values[start + (is_dense ? place : count)] = a->values[k];
        if (!is_dense)
            storage->columns[start + count++] = (uint32_t)place;
    }
    if (!is_dense)
        storage->starts[j + 1] = start + count;
    p2pi_ranges_add(&to->whole->ranges, &(p2pi_record){ .count = is_dense ? to->rows.cols : count,
                                                        .columns = is_dense ? NULL : storage->columns + start,
                                                        .values = storage->values + start });
}

/* Copies all that does not depend on the levels. */
static p2p_status
copy_facts(p2p_data *to, const p2p_data *from)
{
    p2pi_whole_set *whole = to->whole;

    to->own = from->own;
    to->total = from->total;
    to->differences = from->differences;
    to->schema.site_count = from->schema.site_count;
    to->schema.site_rows = from->schema.site_rows;
    whole->label_sums = from->whole->label_sums;
    whole->label_deviation = from->whole->label_deviation;
    whole->is_user_table = from->whole->is_user_table;
    whole->imputed = from->whole->imputed;
    whole->incomplete = from->whole->incomplete;
    whole->read = from->whole->read;
    memcpy(whole->unequal, from->whole->unequal, sizeof whole->unequal);
    for (size_t kind = 0; kind < P2PI_AUXILIARIES; kind++)
        if (from->auxiliary[kind] != NULL) {
            P2P_TRY(p2pi_data_add_auxiliary(to, kind));
            memcpy(to->auxiliary[kind], from->auxiliary[kind], from->rows.rows * sizeof(double));
        }
    return P2P_OK;
}

static p2p_status
recode(p2p_data **out, const p2p_data *from, const p2pi_profile *profile, const char *reference, p2pi_arena *arena)
{
    const p2pi_rows *a = &from->rows;
    size_t *places = p2pi_arena_array(arena, a->cols, sizeof *places);
    p2pi_data_arrays storage;
    p2p_schema schema;

    if (places == NULL)
        return P2P_ENOMEM;
    P2P_TRY(p2pi_profile_schema(profile, arena, &schema));
    P2P_TRY(p2pi_data_make(out, &storage, a->rows, schema.features, a->starts == NULL,
                           a->starts != NULL ? a->starts[a->rows] : 0));
    P2P_TRY(p2pi_data_describe(*out, &schema));
    p2pi_whole_set *whole = (*out)->whole;

    find_places(places, &from->schema, profile);
    for (size_t j = 0; j < a->rows; j++) {
        move_row(*out, &storage, a, j, places);
        storage.labels[j] = new_label(from->labels[j], &from->schema, profile);
    }
    p2pi_ranges_end(&whole->ranges);
    P2P_TRY(p2pi_reference_levels(&whole->references, reference, &schema, whole->arena));
    P2P_TRY(p2pi_profile_sizes(profile, &schema, whole->arena, &whole->sizes));
    P2P_TRY(p2pi_class_shares_take(*out, profile));
    return copy_facts(*out, from);
}

p2p_status
p2pi_data_recode(p2p_data **out, const p2p_data *from, const p2pi_profile *profile, const char *reference)
{
    p2pi_arena *arena;

    *out = NULL;
    P2P_TRY(p2pi_arena_new(&arena));
    const p2p_status st = recode(out, from, profile, reference, arena);

    if (st != P2P_OK)
        p2p_data_destroy(out);
    p2pi_arena_destroy(&arena);
    return st;
}
