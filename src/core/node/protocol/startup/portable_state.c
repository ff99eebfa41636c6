/* Writes the portable parts of a checkpoint, and continues a run from those of another release (portable_state.h). */
#include "core/node/protocol/startup/portable_state.h"

#include "core/base/fnv.h"
#include "core/base/text.h"
#include "core/node/protocol/startup/early_checkpoint.h"
#include "core/problem/problems.h"

#include <stdlib.h>
#include <string.h>

static const char model_name[] = "model", problem_name[] = "problem";

/* Describes only what gives the entries of x their meaning, because a later release may add options to a problem. */
static p2p_text
label_of(const p2p_problem *problem)
{
    const char *spec = p2pi_problem_is_built_in(problem) ? p2p_problem_spec(problem) : "user-defined";
    unsigned long long shapes = 0;
    p2p_text label;

    for (size_t i = 0; i < problem->layer_count; i++)
        shapes = p2pi_fnv64_step(p2pi_fnv64_step(shapes, problem->layers[i].rows), problem->layers[i].cols);
    snprintf(label.s, sizeof label.s, "%.*s with %zu entries and layers %016llx", (int)strcspn(spec, ":"), spec,
             problem->dim, shapes);
    return label;
}

/* A method that starts anew has no state before its first round, so such a file is foreign to this release too. */
void
p2pi_portable_state_list(p2pi_machine *self, p2pi_checkpoints *list, bool is_load)
{
    const bool has_state = !self->resumed.starts_anew || self->node.round > self->resumed.round;
    const p2pi_span release = has_state ? p2pi_checkpoint_release() : p2pi_span_of("none");
    const p2p_view x = p2pi_engine_iterate(self->engine);

    snprintf(self->labels.release.s, sizeof self->labels.release.s, "%.*s", (int)release.len, release.at);
    self->labels.problem = label_of(self->provider->problem);
    p2pi_checkpoints_add(list, P2PI_RELEASE_PART, is_load ? NULL : self->labels.release.s, release.len);
    p2pi_checkpoints_add(list, problem_name, is_load ? NULL : self->labels.problem.s, strlen(self->labels.problem.s));
    p2pi_checkpoints_add(list, model_name, is_load ? NULL : (void *)x.data, x.dim * p2p_dtype_size(x.type));
}

/* Copy a part if it has this size. Returns false otherwise. */
static bool
copy_part(const p2pi_stored_checkpoint *file, const char *name, size_t skipped, void *out, size_t bytes)
{
    const p2pi_stored_part part = p2pi_checkpoint_find(file, name, skipped);

    if (part.bytes == bytes)
        p2pi_stored_part_copy(part, out);
    return part.bytes == bytes;
}

/* ---- the model */

static p2p_status
read_model(const p2pi_machine *self, const p2pi_stored_checkpoint *file, p2p_vec x)
{
    const p2pi_span label = p2pi_checkpoint_find(file, problem_name, 0).data;
    const p2p_text own = label_of(self->provider->problem);

    if (file->format <= P2PI_EARLY_FORMAT_MAX)
        return p2pi_early_checkpoint_model(self, file, x);
    if (label.at == NULL || !p2pi_span_is(label, own.s))
        return p2p_fail(P2P_EREFUSED, "%s: written for another problem: expected %s", file->path, own.s);
    if (!copy_part(file, model_name, 0, x.data, x.dim * p2p_dtype_size(x.type)))
        return p2p_fail(P2P_EREFUSED, "%s: written with another `dtype`: expected %s", file->path,
                        p2p_dtype_name(x.type));
    return P2P_OK;
}

p2p_status
p2pi_portable_state_model(const p2pi_machine *self, uint32_t round, p2p_vec x)
{
    p2pi_stored_checkpoint file;
    p2p_status st = p2pi_checkpoints_read(self->checkpoints, round, &file);

    if (st == P2P_OK)
        st = read_model(self, &file, x);
    free(file.bytes);
    return st;
}

/* ---- the decision */

/* The fraction of an offer counts ranks in units of 1 / RANKS, so that the maximum is exact and prefers a low one. */
enum { RANKS = 1 << 20 };

double
p2pi_portable_state_offer(const p2pi_machine *self)
{
    const uint32_t round = p2pi_checkpoints_newest_foreign(self->checkpoints);

    return round > 0 ? round + (RANKS - 1.0 - self->node.rank) / RANKS : 0;
}

static double
best_offer(const p2pi_machine *self)
{
    const p2pi_numbers *agreed = &p2pi_start_values_results(self->start_values)->agreed[0];
    const double again = agreed->count > P2PI_AGREED_AGAIN ? agreed->values[P2PI_AGREED_AGAIN] : 0;

    return again > 1 && again <= UINT32_MAX ? again - 1 : 0;
}

uint32_t
p2pi_portable_state_agreed_round(const p2pi_machine *self)
{
    return (uint32_t)best_offer(self);
}

uint32_t
p2pi_portable_state_agreed_rank(const p2pi_machine *self)
{
    const uint32_t rank = RANKS - 1 - (uint32_t)(fmod(best_offer(self), 1) * RANKS);

    return rank < p2p_swarm_size(self->node.swarm) ? rank : P2PI_CUT_OFF;
}

/*
 * The state of one node would not fit the fresh state of its neighbours, so one foreign file of the round decides for
 * all. A node without files can start with the others, because it has received the model too.
 */
bool
p2pi_portable_state_applies(const p2pi_machine *self, uint32_t round)
{
    const bool has_only_own_files =
        p2pi_checkpoints_newest(self->checkpoints) > 0 && p2pi_checkpoints_newest_foreign(self->checkpoints) == 0;

    if (round == 0 || self->checkpoints == NULL || has_only_own_files)
        return false;
    return round <= p2pi_portable_state_agreed_round(self) ||
           round <= p2pi_checkpoints_newest_foreign(self->checkpoints);
}

/* ---- the other parts */

typedef struct {
    const p2pi_stored_checkpoint *file;
    const char *variables; /* in the engine */
} own_state;

/* A p2pi_memory_fn. The array that contains the variables is also the warm start, whose layout is a stored format. */
static p2p_status
fill_own_state(void *user, const char *name, void *data, size_t bytes)
{
    const own_state *own = user;

    if ((uintptr_t)own->variables - (uintptr_t)data >= bytes)
        return P2P_OK;
    if (own->file->format < P2PI_EARLY_FORMAT_MAX || !copy_part(own->file, name, 0, data, bytes))
        return p2p_fail(P2P_EREFUSED,
                        "%s: the node's own variables cannot be recovered: expected a checkpoint of 0.11.0 or later, "
                        "with the same sizes and the same graph",
                        own->file->path);
    return P2P_OK;
}

static p2p_status
read_own_state(p2pi_machine *self, const p2pi_stored_checkpoint *file)
{
    own_state own = { file, p2pi_engine_personal(self->engine).data };

    return own.variables != NULL ? p2pi_engine_memory(self->engine, fill_own_state, &own) : P2P_OK;
}

/*
 * A p2pi_memory_fn. The automatic step of SGD follows the distance from the initial point (noisy_step.h), so it would
 * collapse if the model took that place. Test: test_a_stopped_run_reaches_the_optimum.
 */
static p2p_status
fill_step_length(void *file, const char *name, void *data, size_t bytes)
{
    if (strcmp(name, "origin") == 0 || strcmp(name, "length") == 0)
        copy_part(file, name, 0, data, bytes);
    return P2P_OK;
}

/* An early release measured the distance in other variables if today's network standardises its inputs. */
static bool
has_step_length(const p2pi_machine *self, const p2pi_stored_checkpoint *file)
{
    if (file->format <= P2PI_EARLY_FORMAT_MAX && self->provider->problem->inputs != NULL)
        return false;
    return !p2pi_engine_traits_of(self->engine)->divided && p2pi_checkpoint_find(file, "length", 0).bytes > 0;
}

/* Each chunk of a divided vector has counted its own bits. */
static p2pi_counts
counts_in(const p2pi_stored_checkpoint *file)
{
    p2pi_counts counts = { 0 };
    uint64_t bits;
    double nominal;

    for (size_t i = 0; copy_part(file, "bits", i, &bits, sizeof bits); i++)
        counts.bits += bits;
    for (size_t i = 0; copy_part(file, "bits.nominal", i, &nominal, sizeof nominal); i++)
        counts.bits_nominal += nominal;
    copy_part(file, "vectors", 0, &counts.vectors, sizeof counts.vectors);
    return counts;
}

static p2p_status
read_totals(p2pi_machine *self, const p2pi_stored_checkpoint *file)
{
    const size_t bytes = p2p_swarm_size(self->node.swarm) * sizeof(uint32_t);
    uint32_t *missed = p2pi_arena_take(self->node.arena, bytes);
    p2pi_traffic *traffic = &self->resumed.traffic;

    P2P_TRY(p2pi_arena_status(self->node.arena));
    copy_part(file, "bytes out", 0, &traffic->bytes_out, sizeof traffic->bytes_out);
    copy_part(file, "bytes in", 0, &traffic->bytes_in, sizeof traffic->bytes_in);
    p2pi_engine_inherit_counts(self->engine, counts_in(file));
    p2pi_round_count_resume(&self->round_count, &self->node,
                            copy_part(file, P2PI_MISSED_PART, 0, missed, bytes) ? missed : NULL);
    return P2P_OK;
}

static p2p_status
read_all(p2pi_machine *self, const p2pi_stored_checkpoint *file)
{
    const p2pi_stored_part kept = p2pi_checkpoint_find(file, P2PI_KEPT_PART, 0);

    P2P_TRY(p2pi_model_transfer_keep(self->model_transfer, NULL, kept.bytes));
    p2pi_stored_part_copy(kept, p2pi_model_transfer_kept(self->model_transfer, &(size_t){ 0 }));
    P2P_TRY(read_own_state(self, file));
    if (has_step_length(self, file))
        P2P_TRY(p2pi_engine_memory(self->engine, fill_step_length, (void *)file));
    return read_totals(self, file);
}

/* Apply `read` to the checkpoint of this round, or else to the newest foreign one, if the node has either. */
static p2p_status
with_file(p2pi_machine *self, uint32_t round, p2p_status (*read)(p2pi_machine *, const p2pi_stored_checkpoint *))
{
    p2pi_stored_checkpoint file;

    if (round == 0 || !p2pi_checkpoints_has(self->checkpoints, round))
        round = p2pi_checkpoints_newest_foreign(self->checkpoints);
    if (round == 0)
        return P2P_OK;
    p2p_status st = p2pi_checkpoints_read(self->checkpoints, round, &file);

    if (st == P2P_OK)
        st = read(self, &file);
    free(file.bytes);
    return st;
}

p2p_status
p2pi_portable_state_load_own(p2pi_machine *self)
{
    return with_file(self, 0, read_own_state);
}

p2p_status
p2pi_portable_state_load(p2pi_machine *self, uint32_t round)
{
    self->node.round = self->resumed.round = round;
    self->resumed.starts_anew = true;
    P2P_TRY(with_file(self, round, read_all));
    self->resumed.counts = p2pi_engine_counts(self->engine);
    p2pi_checkpoints_continue(self->checkpoints, round);
    p2pi_engine_start_anew(self->engine);
    p2pi_node_log(&self->node, P2P_LOG_NOTICE,
                  "resuming from round %u; another release saved it, so the method starts anew from its model",
                  round);
    p2pi_final_note_start(p2pi_checker_judge(self->final_check), p2pi_engine_iterate(self->engine));
    if (self->periodic_checks == NULL)
        return P2P_OK;
    if (p2pi_engine_traits_of(self->engine)->restarts)
        p2pi_engine_await_precond(self->engine);
    return p2pi_checker_take_over(self->periodic_checks, NULL, p2pi_engine_iterate(self->engine));
}
