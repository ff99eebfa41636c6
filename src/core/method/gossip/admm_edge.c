/*
 * Encodes, validates and merges the offers of admm_edge.h.
 *
 * A copy constrains a shared entry of its holder to equal a source entry at the neighbour. A price is the multiplier
 * of a budget, a constraint on a sum over all nodes. Both are couplings with a consensus value z and a multiplier u,
 * whose sign is opposite at the two ends. The application's indices count the f->budgets budget entries first,
 * whereas couplings number the shared entries from 0. f->width bounds the number of shared entries at any node, and a
 * "place" is a slot of `copies`.
 */
#include "core/method/gossip/admm_edge.h"

#include <math.h>

/* Wire layout of an offer. Most values are 0 and are omitted from the message. */
typedef struct {
    double receiver; /* 1 + rank */
    double joined, known, shared;
    double price_rho, copy_rho;
    struct {
        double source; /* 1 + index, if the sender holds the copy */
        double z, u;
    } at[]; /* the places of the copies, then u of the prices */
} offer;

size_t
p2pi_admm_edge_size(const p2p_coupled_definition *f)
{
    return sizeof(p2pi_admm_status) / sizeof(double) + p2pi_couplings_size(f->budgets) +
           p2pi_couplings_size(2 * f->width);
}

/* In doubles. An offer has a place for each copy in either direction, and one for each budget. */
size_t
p2pi_admm_offer_size(const p2p_coupled_definition *f)
{
    return (sizeof(offer) + (2 * f->width + f->budgets) * sizeof((offer *)0)->at[0]) / sizeof(double);
}

/* Returns the slot of a copy that this node holds. The copies of the end with the lower rank come first. */
static size_t
own_place(const p2pi_admm_edge *self, size_t entry)
{
    return self->rank < self->node ? entry : self->f->width + entry;
}

static size_t
other_place(const p2pi_admm_edge *self, size_t entry)
{
    return self->rank < self->node ? self->f->width + entry : entry;
}

/*
 * Sanitise a warm start, which comes from the application. The neighbour's copies are kept until its offer arrives if
 * their indices are valid, while the local ones are cleared and rebuilt by the caller.
 */
static void
keep_other_copies(p2pi_admm_edge *self)
{
    *self->status = (p2pi_admm_status){ .known = self->status->known != 0 };
    for (size_t entry = 0; entry < self->f->width; entry++) {
        p2pi_coupling *c = &self->copies->at[other_place(self, entry)];

        self->copies->at[own_place(self, entry)].used = 0;
        c->used = c->used && c->own >= 0 && c->own < (double)self->f->shared_count;
        c->other = (double)entry;
    }
}

p2p_status
p2pi_admm_edge_init(p2pi_admm_edge *self, const p2p_coupled_definition *f, size_t rank, size_t node, double **next)
{
    *self = (p2pi_admm_edge){ .f = f, .rank = rank, .node = node, .status = (p2pi_admm_status *)*next };
    *next += sizeof *self->status / sizeof **next;
    self->prices = p2pi_couplings_take(next, f->budgets);
    self->copies = p2pi_couplings_take(next, 2 * f->width);
    keep_other_copies(self);
    for (size_t k = 0; k < f->budgets; k++)
        p2pi_couplings_connect(self->prices, k, k, k);
    for (size_t i = 0; i < f->copy_count; i++) {
        const size_t entry = f->copies[i].entry - f->budgets;

        if (f->copies[i].node != node)
            continue;
        if (self->copies->at[own_place(self, entry)].used)
            return p2p_fail(P2P_EINVAL, "local problem: copy %zu: entry %zu has two copies of node %zu: expected one",
                            i, f->copies[i].entry, node);
        p2pi_couplings_connect(self->copies, own_place(self, entry), entry, f->copies[i].source - f->budgets);
    }
    return P2P_OK;
}

void
p2pi_admm_edge_drop(p2pi_admm_edge *self)
{
    self->status->joined = 0;
}

/* The receiver and the source entries are stored plus 1, so that 0 means none. */
void
p2pi_admm_edge_offer(const p2pi_admm_edge *self, double *numbers)
{
    offer *out = (offer *)numbers;

    out->receiver = (double)self->node + 1;
    out->joined = self->status->joined;
    out->known = self->status->known;
    out->shared = (double)self->f->shared_count;
    out->price_rho = self->prices->rho;
    out->copy_rho = self->copies->rho;
    for (size_t place = 0; place < 2 * self->f->width; place++) {
        const p2pi_coupling *c = &self->copies->at[place];

        out->at[place].source = c->used && place == own_place(self, (size_t)c->own) ? c->other + 1 : 0;
        out->at[place].z = c->z;
        out->at[place].u = c->u;
    }
    for (size_t k = 0; k < self->f->budgets; k++)
        out->at[2 * self->f->width + k].u = self->prices->at[k].u;
}

/* ---- joining */

static const offer *
find_offer(const p2pi_admm_edge *self, p2p_view offers)
{
    for (size_t at = 0; at < offers.dim; at += p2pi_admm_offer_size(self->f)) {
        const offer *found = (const offer *)((const double *)offers.data + at);

        if (found->receiver == (double)self->rank + 1)
            return found;
    }
    return NULL;
}

static p2p_status
check_own_copies(const p2pi_admm_edge *self, const offer *theirs)
{
    const p2p_coupled_definition *f = self->f;

    for (size_t i = 0; i < f->copy_count; i++)
        if (f->copies[i].node == self->node && (double)(f->copies[i].source - f->budgets) >= theirs->shared)
            return p2p_fail(P2P_EINVAL,
                            "local problem: copy %zu: source is %zu: expected one of the %g shared entries of node "
                            "%zu, starting at %zu",
                            i, f->copies[i].source, theirs->shared, self->node, f->budgets);
    return P2P_OK;
}

/* Returns true if the untrusted offer has positive penalties, and each source is 0 or names a shared entry here. */
static bool
is_valid(const p2pi_admm_edge *self, const offer *theirs)
{
    for (size_t entry = 0; entry < self->f->width; entry++) {
        const double source = theirs->at[other_place(self, entry)].source;

        if (!(source >= 0 && source <= (double)self->f->shared_count && source == floor(source)))
            return false;
    }
    return theirs->price_rho > 0 && theirs->copy_rho > 0;
}

/*
 * Returns the weighted geometric mean of the two penalties, bitwise identical at both ends. This end's `weight` is
 * 0, 1/2 or 1.
 */
static double
mean_rho(double weight, double own, double other)
{
    if (weight == 1)
        return own;
    return weight == 0 ? other : sqrt(own * other);
}

/* Adopt the neighbour's list of copies, and merge the two states, giving this end's the share `weight`. */
static void
join_copies(p2pi_admm_edge *self, const offer *theirs, double weight)
{
    p2pi_couplings *copies = self->copies;

    for (size_t entry = 0; entry < self->f->width; entry++) {
        const size_t place = other_place(self, entry), source = (size_t)theirs->at[place].source;

        copies->at[place].used = 0;
        if (source > 0)
            p2pi_couplings_connect(copies, place, source - 1, entry);
    }
    for (size_t place = 0; place < 2 * self->f->width; place++) {
        p2pi_coupling *c = &copies->at[place];

        c->z = c->used ? weight * c->z + (1 - weight) * theirs->at[place].z : 0;
        c->u = c->used ? weight * c->u - (1 - weight) * theirs->at[place].u : 0;
    }
    copies->rho = mean_rho(weight, copies->rho, theirs->copy_rho);
    p2pi_couplings_restart(copies);
}

/* Merge the multipliers in the same way. Offers omit z, which restarts from the mean of the current prices. */
static void
join_prices(p2pi_admm_edge *self, const offer *theirs, double weight, const double *own, const double *other)
{
    for (size_t k = 0; k < self->f->budgets; k++) {
        p2pi_coupling *c = &self->prices->at[k];

        c->z = (own[k] + other[k]) / 2;
        c->u = weight * c->u - (1 - weight) * theirs->at[2 * self->f->width + k].u;
    }
    self->prices->rho = mean_rho(weight, self->prices->rho, theirs->price_rho);
    p2pi_couplings_restart(self->prices);
}

/* An end that restarted without its state adopts that of the other end. Otherwise the two states are averaged. */
p2p_status
p2pi_admm_edge_join(p2pi_admm_edge *self, p2p_view offers, bool has_sent, const double *own, const double *other)
{
    const offer *theirs = find_offer(self, offers);
    double weight;

    if (theirs == NULL || !theirs->joined)
        p2pi_admm_edge_drop(self);
    if (theirs == NULL || self->status->joined || !has_sent)
        return P2P_OK;
    if (check_own_copies(self, theirs) != P2P_OK)
        return P2P_EINVAL;
    if (!is_valid(self, theirs))
        return P2P_OK;
    weight = (1 + self->status->known - (theirs->known != 0)) / 2;
    join_copies(self, theirs, weight);
    join_prices(self, theirs, weight, own, other);
    self->status->joined = self->status->known = 1;
    return P2P_OK;
}
