/*
 * Serialises a data set for another process of the same executable. The file contains the raw structs followed by
 * their arrays, and a stored pointer only indicates whether its array is present. The same sequence of calls performs
 * both reading and writing.
 */
#include "core/base/fail.h"
#include "core/base/file.h"
#include "tables/data/dataset.h"
#include "tables/data/differences.h"

#include <errno.h>
#include <p2popt/internal/data_details.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const uint64_t signature = 0x70327064617461 ^ sizeof(p2p_data) ^ sizeof(p2pi_whole_set) << 16;

typedef struct {
    int fd;
    p2pi_arena *arena; /* for the arrays that are read; NULL: they are written */
    p2p_status status; /* the first error. Later calls do nothing */
} shard_file;

static bool
read_all(int fd, char *bytes, size_t len)
{
    while (len > 0) {
        const ssize_t got = read(fd, bytes, len);

        if (got < 0 && errno == EINTR)
            continue;
        if (got <= 0)
            return false;
        bytes += got;
        len -= (size_t)got;
    }
    return true;
}

static void
pass_bytes(shard_file *self, void *bytes, size_t len)
{
    if (self->status != P2P_OK)
        return;
    if (self->arena == NULL && !p2pi_file_put(self->fd, bytes, len))
        self->status = p2p_fail(P2P_EIO, "the rows cannot be passed on: %s", strerror(errno));
    if (self->arena != NULL && !read_all(self->fd, bytes, len))
        self->status = p2p_fail(P2P_EIO, "descriptor %d: expected a whole data set", self->fd);
}

/*
 * `pointer` is the address of a pointer to the array. Returns the array, or NULL if it is absent or after an error.
 */
static void *
pass_array(shard_file *self, const void *pointer, size_t count, size_t size)
{
    void *array;

    memcpy(&array, pointer, sizeof array);
    if (array == NULL || self->status != P2P_OK)
        return NULL;
    if (self->arena != NULL) {
        array = p2pi_arena_array(self->arena, count, size);
        self->status = p2pi_arena_status(self->arena);
        memcpy((void *)pointer, &array, sizeof array);
    }
    pass_bytes(self, array, count * size);
    return self->status == P2P_OK ? array : NULL;
}

#define PASS(self, member, count) pass_array(self, &(member), count, sizeof *(member))

static void
pass_text(shard_file *self, const char *const *text)
{
    size_t bytes = self->arena == NULL && *text != NULL ? strlen(*text) + 1 : 0;

    pass_bytes(self, &bytes, sizeof bytes);
    PASS(self, *text, bytes);
}

static void
pass_texts(shard_file *self, const char *const *const *texts, size_t count)
{
    const char *const *each = PASS(self, *texts, count);

    for (size_t i = 0; each != NULL && i < count; i++)
        pass_text(self, &each[i]);
}

static void
pass_column(shard_file *self, const p2p_column *column)
{
    pass_text(self, &column->name);
    pass_texts(self, &column->levels, column->level_count);
}

static void
pass_schema(shard_file *self, const p2p_schema *schema)
{
    const p2p_column *columns = PASS(self, schema->columns, schema->column_count);

    for (size_t i = 0; columns != NULL && i < schema->column_count; i++)
        pass_column(self, &columns[i]);
    pass_column(self, &schema->label);
    PASS(self, schema->classes, schema->class_count);
    PASS(self, schema->site_rows, schema->site_count);
    pass_texts(self, &schema->site_names, schema->site_count);
    pass_texts(self, &schema->units, schema->column_count);
}

static void
pass_rows(shard_file *self, const p2pi_rows *a)
{
    const size_t *starts = PASS(self, a->starts, a->rows + 1);
    const size_t entries = starts != NULL ? starts[a->rows] : a->rows * a->cols;

    PASS(self, a->columns, entries);
    PASS(self, a->values, entries);
}

static void
pass_arrays(shard_file *self, const p2p_data *data)
{
    const p2pi_whole_set *whole = data->whole;

    pass_rows(self, &data->rows);
    PASS(self, data->labels, data->rows.rows);
    for (size_t kind = 0; kind < P2PI_AUXILIARIES; kind++)
        PASS(self, data->auxiliary[kind], data->rows.rows);
    pass_schema(self, &data->schema);
    PASS(self, data->differences, 1);
    PASS(self, whole->ranges.low, whole->ranges.cols);
    PASS(self, whole->ranges.high, whole->ranges.cols);
    PASS(self, whole->ranges.seen, whole->ranges.cols);
    PASS(self, whole->sizes.of, whole->sizes.count);
    PASS(self, whole->sizes.means, whole->sizes.mean_count);
    PASS(self, whole->class_shares, data->schema.class_count);
    PASS(self, whole->references, data->schema.column_count);
}

p2p_status
p2p_data_export(const p2p_data *self, int fd)
{
    shard_file out = { .fd = fd };

    pass_bytes(&out, (void *)&signature, sizeof signature);
    pass_bytes(&out, (void *)self, sizeof *self);
    pass_bytes(&out, self->whole, sizeof *self->whole);
    pass_arrays(&out, self);
    return out.status;
}

/* All arrays go into the arena of the whole set. A shard has no column of sites. */
static p2p_status
read_set(shard_file *in, p2p_data *self, p2pi_whole_set *whole)
{
    uint64_t found = 0;

    pass_bytes(in, &found, sizeof found);
    if (in->status == P2P_OK && found != signature)
        in->status = p2p_fail(P2P_EIO, "descriptor %d: expected a data set written by this executable", in->fd);
    pass_bytes(in, self, sizeof *self);
    pass_bytes(in, whole, sizeof *whole);
    self->arena = NULL;
    self->precond = NULL;
    self->whole = whole;
    self->sites = (p2pi_sites){ 0 };
    whole->users = 1;
    whole->scan = NULL;
    whole->dropped = NULL;
    whole->dropped_count = 0;
    whole->arena = in->arena;
    pass_arrays(in, self);
    self->site_rows = (size_t *)self->schema.site_rows;
    whole->site_names = self->schema.site_names;
    return in->status == P2P_OK ? p2pi_arena_new(&self->arena) : in->status;
}

p2p_status
p2p_data_import(p2p_data **out, int fd)
{
    shard_file in = { .fd = fd };
    p2pi_whole_set *whole = calloc(1, sizeof *whole);
    p2p_status st;

    *out = calloc(1, sizeof **out);
    if (*out == NULL || whole == NULL || p2pi_arena_new(&in.arena) != P2P_OK) {
        free(whole);
        p2p_data_destroy(out);
        return p2pi_fail_memory("data", sizeof *whole);
    }
    st = read_set(&in, *out, whole);
    if (st != P2P_OK)
        p2p_data_destroy(out);
    return st;
}
