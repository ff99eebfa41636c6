/* Undoes the changes of variables in the checkpoints of the formats 1 to 6. See early_checkpoint.h. */
#include "core/node/protocol/startup/early_checkpoint.h"

#include "core/problem/problems.h"

#include <string.h>

/* There is one part "x" for each chunk of the vector, starting from its end. */
static p2p_status
join_chunks(const p2pi_stored_checkpoint *file, p2p_vec x)
{
    const size_t bytes = x.dim * p2p_dtype_size(x.type);
    size_t total = 0;
    p2pi_span chunk;

    for (size_t i = 0; (chunk = p2pi_checkpoint_find(file, "x", i).data).at != NULL; i++)
        if ((total += chunk.len) <= bytes)
            memcpy((char *)x.data + bytes - total, chunk.at, chunk.len);
    if (total == bytes)
        return P2P_OK;
    return p2p_fail(P2P_EREFUSED, "%s: a model of %zu bytes: expected %zu entries of %s", file->path, total, x.dim,
                    p2p_dtype_name(x.type));
}

/*
 * The part "coordinates" begins with the 32-bit identifier of the preconditioner, which is 0 if there is none yet. It
 * ends with two vectors that each have the space of doubles, and the first is the model. Returns true if it was copied.
 */
static bool
take_from_coordinates(const p2pi_stored_checkpoint *file, p2p_vec x)
{
    const p2pi_span part = p2pi_checkpoint_find(file, "coordinates", 0).data;
    const size_t vectors = 2 * x.dim * sizeof(double);
    const uint32_t none = 0;

    if (part.len < sizeof none + vectors || memcmp(part.at, &none, sizeof none) == 0)
        return false;
    memcpy(x.data, part.at + part.len - vectors, x.dim * p2p_dtype_size(x.type));
    return true;
}

/*
 * The files do not name their method, so the present settings must stand for it. Where gossip-lbfgs is the default
 * today, it was acold, whose momentum is the part "p". All releases from 0.6.0 to 0.11.0 scaled the columns as this one
 * does, and the recorded checkpoints fail if that changes.
 */
static p2p_status
plan_of_writer(const p2pi_machine *self, const p2pi_stored_checkpoint *file, p2pi_planned_constants *out)
{
    p2pi_configuration values = *self->values;

    if (p2pi_plan_method_hands_over(&values.method) && p2pi_checkpoint_find(file, "p", 0).data.at != NULL)
        P2P_TRY(p2p_spec_parse("method", "acold", &values.method));
    *out = p2pi_plan_constants(&values, self->provider->problem, p2pi_config_facts(self));
    return P2P_OK;
}

p2p_status
p2pi_early_checkpoint_model(const p2pi_machine *self, const p2pi_stored_checkpoint *file, p2p_vec x)
{
    const p2pi_scales *inputs = self->provider->problem->inputs;
    p2pi_planned_constants plan;

    P2P_TRY(join_chunks(file, x));
    if (take_from_coordinates(file, x))
        return P2P_OK;
    P2P_TRY(plan_of_writer(self, file, &plan));
    if (plan.scales != NULL)
        p2pi_scales_to_x(plan.scales, p2p_view_of(x), x);
    /* These releases did not standardise the inputs of a network, but a method with scales did centre them. */
    if (inputs != NULL && plan.scales != NULL)
        p2pi_scales_divide(inputs->factors, p2p_view_of(x), x);
    else if (inputs != NULL)
        p2pi_scales_to_z(inputs, x);
    return P2P_OK;
}
