/*
 * The input is a preconditioner and the curvature sums, as a neighbour sends them. If they are valid, the node
 * begins a restart cycle, measures its local curvature, adds the sums, and takes the Newton step.
 *
 *     shape (1 byte)   the row of `shapes`. The small ones have a matrix
 *     preconditioner   p2pi_precond_length, which includes its sketch
 *     sums             p2pi_curvature_bytes
 *     sketch           the rest, which may be empty: the sum of the sketches of a child
 */
#include "core/preconditioner/curvature/curvature_probes.h"
#include "core/preconditioner/curvature/precond_builder.h"
#include "core/preconditioner/variables/coordinates.h"
#include "core/preconditioner/variables/sketch_prox.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

enum { SMALL = 4, LARGE = P2PI_SMALL_DIM_MAX + 1, PROBES_MAX = 1000 };
/* Three sketches of the largest rank outgrow the memory of their sum. */
enum { ORDERED_RANK = 3, CHILDREN = 3 };

static const struct {
    size_t dim;
    const char *set;
} shapes[] = { { SMALL, NULL },      { SMALL, "simplex" }, { SMALL, "box:lo=0,hi=1" },
               { LARGE, "simplex" }, { LARGE, NULL },      { LARGE, "box:lo=0,hi=1" } };

typedef struct {
    const uint8_t *precond, *sums, *sketch;
    size_t precond_len, sketch_len;
} input_parts;

static_assert(sizeof(p2pi_precond_head) == 48 && sizeof(p2pi_curvature_head) == 56,
              "the files in corpus/precond must follow a change of these structs, or they test nothing");

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

static void
require(bool condition)
{
    if (!condition)
        abort();
}

static p2p_status
gradient(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    (void)user, (void)idx, (void)count;
    for (size_t k = 0; k < g.dim; k++)
        p2p_vec_set(g, k, (double)(k + 1) * p2p_vec_get(x, k) - 0.5);
    return P2P_OK;
}

static p2pi_precond
new_precond(size_t dim, p2pi_arena *arena)
{
    void *memory = p2pi_arena_take(arena, p2pi_precond_bytes(dim, true));

    require(memory != NULL);
    return p2pi_precond_in(memory, dim, true);
}

static void
begin_cycle(p2p_problem *problem, const p2pi_measurement *m, const p2pi_precond *precond, p2pi_arena *arena)
{
    p2pi_coordinates *coordinates = p2pi_coordinates_new(problem, arena);
    double data[2][LARGE];
    const p2p_vec z = { data[0], precond->dim, P2P_F64 };
    const p2p_vec g = { data[1], precond->dim, P2P_F64 };

    require(coordinates != NULL && p2pi_coordinates_build(coordinates, precond) == P2P_OK);
    p2pi_coordinates_join(coordinates, precond, 1, (p2p_view){ m->x, precond->dim, P2P_F64 }, z);
    gradient(NULL, p2pi_coordinates_point(coordinates, p2p_view_of(z)), NULL, 0, g);
    p2pi_coordinates_pull(coordinates, g);
    p2p_vec_axpy(z, -1, p2p_view_of(g));
    p2pi_coordinates_prox(coordinates, 1, z);
    p2pi_coordinates_note(coordinates, p2p_view_of(z));
}

/* A sketch that a node accepts must give a map that keeps a vector finite. */
static void
check_map(const p2p_problem *problem, const p2pi_precond *precond, p2pi_arena *arena)
{
    p2pi_sketch_map *map = p2pi_sketch_map_new(problem, arena);
    double data[LARGE];
    const p2p_vec v = { data, precond->dim, P2P_F64 };

    require(map != NULL);
    if (!p2pi_sketch_map_build(map, precond))
        return;
    p2p_vec_fill(v, 1);
    p2pi_sketch_map_shrink(map, v);
    p2pi_sketch_map_expand(map, v);
    require(p2p_vec_first_nonfinite(p2p_view_of(v)) == v.dim);
}

static p2pi_sketch_sums *
order_sketch(const p2p_problem *problem, const p2pi_precond *precond, p2pi_arena *arena)
{
    p2pi_sketch_sums *sketches = p2pi_sketch_sums_new(problem, arena);

    require(sketches != NULL);
    p2pi_sketch_sums_begin(sketches, (p2pi_sketch_order){ ORDERED_RANK, precond->head->cycle % 2 }, precond,
                           p2p_random_open(1, 0, 0, P2P_STREAM_METHOD));
    return sketches;
}

/* The node adds its children's sketches, forwards the sum, and then builds the next preconditioner like a root. */
static void
add_sketches(p2pi_sketch_sums *sketches, const input_parts *in, const p2pi_precond *next, p2pi_arena *arena)
{
    const size_t most = p2pi_sketch_bytes_max(next->dim);

    for (size_t child = 0; child < CHILDREN; child++)
        p2pi_sketch_sums_add(sketches, in->sketch, in->sketch_len);
    require(p2pi_sketch_sums_encode(sketches) <= most);
    const size_t len = p2pi_sketch_sums_conclude(sketches, CHILDREN + 1);

    require(len <= most);
    next->head->sketch_bytes = (uint32_t)len;
    memcpy(next->sketch, sketches->bytes, len);
    check_map(sketches->problem, next, arena);
}

/* Whatever the preconditioner, every probe must be finite and within the bounds, and probing must terminate. */
static p2pi_curvature_sums *
measure(const p2pi_measurement *m, const p2pi_precond *precond, p2pi_sketch_sums *sketches, p2pi_arena *arena)
{
    p2pi_curvature_probes *probes = p2pi_curvature_probes_new(m->problem, false, arena);
    double data[2][LARGE];
    const p2p_vec x = { data[0], precond->dim, P2P_F64 };
    const p2p_vec g = { data[1], precond->dim, P2P_F64 };
    size_t count = 0;

    require(probes != NULL && p2pi_curvature_probes_reserve_hessian(probes, arena) == P2P_OK);
    p2pi_curvature_probes_begin(probes, precond, (p2p_view){ m->x, x.dim, P2P_F64 },
                                (p2p_view){ m->g, x.dim, P2P_F64 });
    if (sketches != NULL)
        p2pi_curvature_probes_add_sketch(probes, sketches);
    do {
        p2pi_curvature_probes_point(probes, x);
        for (size_t k = 0; k < x.dim; k++) {
            const p2pi_limits limits = p2pi_limits_of(m->problem, k);

            require(isfinite(data[0][k]) && data[0][k] >= limits.lower && data[0][k] <= limits.upper);
        }
        gradient(NULL, p2p_view_of(x), NULL, 0, g);
        require(++count <= PROBES_MAX);
    } while (p2pi_curvature_probes_take(probes, p2p_view_of(g)));
    return p2pi_curvature_probes_sums(probes);
}

static void
run_check(p2p_problem *problem, const input_parts *in, p2pi_arena *arena)
{
    const size_t dim = problem->dim;
    const p2pi_precond precond = new_precond(dim, arena);
    const p2pi_precond next = new_precond(dim, arena);
    double x[LARGE];
    double g[LARGE];
    p2pi_measurement m = { .problem = problem, .sums = NULL, .weight = 1, .x = x, .g = g };
    p2pi_curvature_sums *sums;
    p2pi_sketch_sums *sketches = NULL;
    p2pi_newton_result result;

    memcpy(precond.head, in->precond, in->precond_len);
    for (size_t k = 0; k < dim; k++)
        x[k] = 1 / (double)dim;
    gradient(NULL, (p2p_view){ x, dim, P2P_F64 }, NULL, 0, (p2p_vec){ g, dim, P2P_F64 });
    if (precond.head->sketch_bytes > 0)
        check_map(problem, &precond, arena);
    begin_cycle(problem, &m, &precond, arena);
    if (in->sketch_len > 0 && !precond.head->asks_hessian)
        sketches = order_sketch(problem, &precond, arena);
    sums = measure(&m, &precond, sketches, arena);
    if (p2pi_curvature_is_valid(in->sums, dim, dim == SMALL))
        p2pi_curvature_add(sums, in->sums);
    m.sums = sums;
    require(p2pi_precond_build(&m, &precond, (p2pi_demand){ .tolerance = NAN }, &next, &result) == P2P_OK);
    if (sketches != NULL)
        add_sketches(sketches, in, &next, arena);
}

/* Returns false if the lengths are wrong. A node tests the same limits in p2pi_check_allows_sketch. */
static bool
split(const p2p_problem *problem, const uint8_t *bytes, size_t len, input_parts *out)
{
    const size_t dim = problem->dim;
    const size_t of_precond = p2pi_precond_bytes(dim, dim == SMALL);
    const size_t of_sums = p2pi_curvature_bytes(dim, dim == SMALL);
    const size_t most = p2pi_sketch_suits_set(problem) ? p2pi_sketch_bytes_max(dim) : 0;
    p2pi_precond_head head;

    if (len < of_precond + of_sums)
        return false;
    memcpy(&head, bytes, sizeof head);
    if (head.sketch_bytes > most || head.sketch_bytes > len - of_precond - of_sums)
        return false;
    out->precond = bytes;
    out->precond_len = of_precond + head.sketch_bytes;
    out->sums = bytes + out->precond_len;
    out->sketch = out->sums + of_sums;
    out->sketch_len = len - out->precond_len - of_sums;
    return out->sketch_len <= most;
}

static void
run_shape(size_t dim, const char *set, const uint8_t *bytes, size_t len)
{
    const p2p_layer whole = { .name = "x", .rows = dim, .cols = 1, .offset = 0, .flags = 0 };
    const p2p_problem_definition table = {
        .size = sizeof table, .layers = &whole, .layer_count = 1, .gradient = gradient, .set = set
    };
    p2pi_arena *arena;
    p2p_problem *problem;
    input_parts in;

    require(p2pi_arena_new(&arena) == P2P_OK);
    require(p2p_problem_new_custom(&problem, &table, NULL, P2P_F64) == P2P_OK);
    if (split(problem, bytes, len, &in) && p2pi_precond_is_valid(in.precond, dim, dim == SMALL))
        run_check(problem, &in, arena);
    p2pi_arena_destroy(&arena);
    p2p_problem_destroy(&problem);
}

int
LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    if (len == 0)
        return 0;
    const size_t shape = bytes[0] % (sizeof shapes / sizeof *shapes);

    run_shape(shapes[shape].dim, shapes[shape].set, bytes + 1, len - 1);
    return 0;
}
