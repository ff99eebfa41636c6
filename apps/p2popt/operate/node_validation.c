/* Wraps the rows that the partitioning holds out as a problem, so that a node can report validation scores. */
#include "operate/node_validation.h"

#include "common/data_file.h"

#include <stdlib.h>
#include <string.h>

static p2p_status
read_rows(p2p_data **out, p2p_swarm *swarm)
{
    p2p_data *whole;
    p2p_status st = data_file_read_quietly(&whole, swarm, p2p_swarm_size(swarm));

    if (st == P2P_OK)
        st = p2p_data_validation(whole, p2p_swarm_get(swarm, "shard"), p2p_swarm_size(swarm), out);
    p2p_data_destroy(&whole);
    return st;
}

p2p_status
node_validation_open(node_validation *self, p2p_swarm *swarm)
{
    const p2p_dtype type = strcmp(p2p_swarm_get(swarm, "dtype"), "f32") == 0 ? P2P_F32 : P2P_F64;
    size_t nodes = p2p_swarm_size(swarm);

    if (!(p2p_swarm_spec(swarm, "shard")->traits & P2P_SPEC_HOLDS_OUT) || *p2p_swarm_get(swarm, "data") == '\0')
        return P2P_OK;
    if (p2p_swarm_spec(swarm, "shard")->traits & P2P_SPEC_OWN_TABLES) /* the node splits its data set itself */
        return P2P_OK;
    P2P_TRY(data_file_prepare(swarm, &nodes));
    P2P_TRY(read_rows(&self->rows, swarm));
    if (self->rows == NULL)
        return P2P_OK;
    return p2p_problem_new_builtin(&self->problem, p2p_swarm_get(swarm, "problem"), self->rows, type, 0, 1,
                                   strtoull(p2p_swarm_get(swarm, "seed"), NULL, 10));
}

void
node_validation_clear(node_validation *self)
{
    p2p_problem_destroy(&self->problem);
    p2p_data_destroy(&self->rows);
}
