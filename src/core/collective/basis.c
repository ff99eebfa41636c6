/*
 * Compression in a basis of the sender's choice: x travels as C(R^-1 x), where C is the compressor, and receivers
 * multiply it by the symmetric matrix R, which is sent once.
 */
#include "core/collective/basis.h"

#include "core/compress/compressor_table.h"

#include <string.h>

/* A packed matrix has each row from the diagonal on, or only the diagonal. */
struct p2pi_basis {
    p2pi_transfer *transfer;
    size_t dim, entries;
    bool diagonal, sent;
    double *roots;   /* R of each member; 0 while it is unknown */
    double *weights; /* the diagonal of R^2 of each member */
    double *inverse; /* R^-1 of this node */
    double *work;    /* two vectors */
    p2p_vec packed, entered;
};

static size_t
end_of_row(const p2pi_basis *self, size_t i)
{
    return self->diagonal ? i + 1 : self->dim;
}

/* Copy the upper triangle of the matrix row by row, or only the diagonal for a diagonal basis. */
static void
pack(const p2pi_basis *self, const double *matrix, double *packed)
{
    for (size_t i = 0; i < self->dim; i++)
        for (size_t k = i; k < end_of_row(self, i); k++)
            *packed++ = matrix[i * self->dim + k];
}

/* y = the packed matrix times x. y may be x. */
static void
multiply(const p2pi_basis *self, const double *packed, p2p_view x, p2p_vec y)
{
    double *from = self->work, *to = self->work + self->dim;

    p2p_vec_convert((p2p_vec){ from, self->dim, P2P_F64 }, x);
    memset(to, 0, self->dim * sizeof *to);
    for (size_t i = 0; i < self->dim; i++)
        for (size_t k = i; k < end_of_row(self, i); k++, packed++) {
            to[i] += *packed * from[k];
            to[k] += k > i ? *packed * from[i] : 0;
        }
    p2p_vec_convert(y, (p2p_view){ to, self->dim, P2P_F64 });
}

/* Store self->packed as R of member j. The sender also uses R after rounding it to the type of the vectors. */
static void
keep(p2pi_basis *self, size_t j)
{
    double *root = self->roots + j * self->entries, *weight = self->weights + j * self->dim;

    p2p_vec_convert((p2p_vec){ root, self->entries, P2P_F64 }, p2p_view_of(self->packed));
    memset(weight, 0, self->dim * sizeof *weight);
    for (size_t i = 0; i < self->dim; i++)
        for (size_t k = i; k < end_of_row(self, i); k++, root++) {
            weight[i] += *root * *root;
            weight[k] += k > i ? *root * *root : 0;
        }
}

static p2p_status
accept_root(p2pi_transfer *transfer, size_t member, p2pi_message message)
{
    p2pi_basis *self = transfer->owner;
    const p2p_message_context env = p2pi_transfer_env(transfer, transfer->group->member[member].node, 0);

    P2P_TRY(p2p_compressor_decode(transfer->compressor, &env, message.bytes, message.len, self->packed));
    keep(self, member);
    return P2P_OK;
}

static p2p_status
state_of_members(p2pi_comm *comm, const char *name, size_t entries, double **out)
{
    const size_t members = comm->group.degree + 1;
    p2pi_state *state;

    *out = p2pi_arena_array(comm->arena, members * entries, sizeof **out);
    P2P_TRY(p2pi_state_add(&comm->states, name, P2PI_STATE_CONSTANTS, (p2p_vec){ *out, entries, P2P_F64 }, &state));
    state->count = members;
    return P2P_OK;
}

static p2p_status
take_memory(p2pi_basis *self, p2pi_comm *comm)
{
    p2pi_transfer model = { .shape = { NULL, self->entries, comm->shape.type },
                            .accept = accept_root,
                            .owner = self };

    if ((self->inverse = p2pi_arena_array(comm->arena, self->entries, sizeof *self->inverse)) == NULL ||
        (self->work = p2pi_arena_array(comm->arena, 2 * self->dim, sizeof *self->work)) == NULL)
        return P2P_ENOMEM;
    P2P_TRY(state_of_members(comm, "basis", self->entries, &self->roots));
    P2P_TRY(state_of_members(comm, "basis-weights", self->dim, &self->weights));
    P2P_TRY(p2pi_comm_vector(comm, self->entries, &self->packed));
    P2P_TRY(p2pi_comm_vector(comm, 0, &self->entered));
    P2P_TRY(p2pi_comm_compressor(comm, "identity", self->entries, &model.compressor));
    return p2pi_hop_open(&comm->hop, &model, comm->arena, &self->transfer);
}

p2p_status
p2pi_basis_open(p2pi_comm *comm, const p2p_basis *given)
{
    const size_t dim = comm->shape.dim;
    p2pi_basis *self = comm->basis = p2pi_arena_take(comm->arena, sizeof *self);

    if (self == NULL)
        return P2P_ENOMEM;
    self->dim = dim;
    self->diagonal = given->diagonal;
    self->entries = given->diagonal ? dim : dim * (dim + 1) / 2;
    P2P_TRY(take_memory(self, comm));
    pack(self, given->root, self->inverse);
    p2p_vec_convert(self->packed, (p2p_view){ self->inverse, self->entries, P2P_F64 });
    keep(self, comm->group.degree);
    pack(self, given->inverse, self->inverse);
    return P2P_OK;
}

p2p_status
p2pi_basis_send(p2pi_comm *comm, p2pi_direction direction)
{
    p2pi_basis *self = comm->basis;

    if (self->sent || (comm->group.round > 0 && !comm->group.starts_anew))
        return P2P_OK;
    self->sent = true;
    P2P_TRY(p2pi_hop_use(&comm->hop, self->transfer, direction));
    P2P_TRY(p2pi_transfer_encode(self->transfer, p2p_view_of(self->packed), P2P_NO_VECTOR));
    self->transfer->nominal = 0; /* papers do not count it */
    return P2P_OK;
}

/* Give the compressor the weights of a member's basis, which are all 0 until that basis has arrived. */
static p2p_status
weigh(const p2pi_transfer *transfer, size_t member)
{
    const p2pi_basis *self = transfer->owner;
    const double *weights = self->weights + member * self->dim;

    p2pi_compressor_weigh(transfer->compressor, weights);
    if (p2p_vec_norm1((p2p_view){ weights, self->dim, P2P_F64 }) > 0)
        return P2P_OK;
    return p2p_fail(P2P_EPROTO, "a vector arrived before its basis");
}

static void
leave_basis(const p2pi_transfer *transfer, size_t member, p2p_vec x)
{
    const p2pi_basis *self = transfer->owner;

    multiply(self, self->roots + member * self->entries, p2p_view_of(x), x);
}

p2p_status
p2pi_basis_encode(p2pi_transfer *transfer, p2p_view x)
{
    const p2pi_basis *self = transfer->owner;

    P2P_TRY(weigh(transfer, transfer->group->degree));
    multiply(self, self->inverse, x, self->entered);
    P2P_TRY(p2pi_transfer_encode(transfer, p2p_view_of(self->entered), P2P_NO_VECTOR));
    leave_basis(transfer, transfer->group->degree, p2pi_state_at(&transfer->decoded, transfer->group->degree));
    return P2P_OK;
}

p2p_status
p2pi_basis_encode_for(p2pi_transfer *transfer, size_t neighbour, const p2p_message_context *env, p2p_view x)
{
    const p2pi_basis *self = transfer->owner;

    p2pi_compressor_weigh(transfer->personal.compressor, self->weights + transfer->group->degree * self->dim);
    multiply(self, self->inverse, x, self->entered);
    return p2pi_transfer_encode_for(transfer, neighbour, env, p2p_view_of(self->entered));
}

p2p_status
p2pi_basis_decode(const p2pi_transfer *transfer, const p2p_message_context *env, p2pi_message message, p2p_vec y)
{
    P2P_TRY(weigh(transfer, transfer->group->degree));
    P2P_TRY(p2p_compressor_decode(transfer->compressor, env, message.bytes, message.len, y));
    leave_basis(transfer, transfer->group->degree, y);
    return P2P_OK;
}

p2p_status
p2pi_basis_accept(p2pi_transfer *transfer, size_t member, p2pi_message message)
{
    P2P_TRY(weigh(transfer, member));
    P2P_TRY(p2pi_transfer_accept(transfer, member, message));
    leave_basis(transfer, member, p2pi_state_at(&transfer->decoded, member));
    return P2P_OK;
}
