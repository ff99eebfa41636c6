/*
 * ADMM consensus constraints a = b between entries at two ends, with an adaptive penalty. Each end stores the
 * consensus value z and the multiplier u of every constraint, with opposite signs of u. Both ends perform the same
 * arithmetic, so their state stays consistent without being sent.
 *
 * All members are doubles because the structs live in a checkpointed vector.
 */
#ifndef P2PI_COUPLINGS_H
#define P2PI_COUPLINGS_H

#include <stddef.h>

typedef struct {
    double used;       /* 0: the slot is empty */
    double own, other; /* indices of the entries at the two ends */
    double z, u;
    double z_before, u_before; /* at the last adaptation of rho */
} p2pi_coupling;

/** The couplings of two ends, in the same order at both. They share a penalty. */
typedef struct {
    double count; /* number of slots */
    double rho;   /* 0: not yet chosen */
    double age;   /* updates since p2pi_couplings_restart */
    double due;   /* age of the next adaptation of rho */
    p2pi_coupling at[];
} p2pi_couplings;

/** The scale of a block of entries, on which all nodes have agreed. */
typedef struct {
    double rho;      /* the initial penalty, which converts between the units of z and u */
    double least;    /* a local x below this magnitude is negligible */
    double damping;  /* of the updates; 1: the full step */
    bool are_prices; /* z is a multiplier of the application's problem, and u has the units of x. Else vice versa */
} p2pi_block_scale;

/** Returns the number of doubles needed for `count` slots. */
size_t p2pi_couplings_size(size_t count);
/** Lay out couplings at *next and advance *next. The memory must hold zeros or the state of an earlier run. */
p2pi_couplings *p2pi_couplings_take(double **next, size_t count);
void p2pi_couplings_connect(p2pi_couplings *self, size_t place, size_t own, size_t other);
bool p2pi_couplings_are_empty(const p2pi_couplings *self);

/** Add the terms of the augmented Lagrangian: weights[own] += rho, and sums[own] += rho z - u. */
void p2pi_couplings_add(const p2pi_couplings *self, double *weights, double *sums);
/** Add only the multipliers: sums[own] -= u. */
void p2pi_couplings_add_multipliers(const p2pi_couplings *self, double *sums);
/**
 * For copies: returns the largest primal or dual residual of the entries `own` of this end, each relative to its own
 * value or to its multiplier, the sum of its u. A positive number in `floors` lowers the negligible
 * multiplier of that entry.
 */
double p2pi_couplings_residual(const p2pi_couplings *self, const double *own, const double *multipliers,
                               const double *floors, const p2pi_block_scale *scale);
/** Update z and u from the entries of both ends. */
void p2pi_couplings_update(p2pi_couplings *self, const double *own, const double *other, double damping);
/** Call after each update, to adapt rho if that is due. */
void p2pi_couplings_adapt(p2pi_couplings *self, const p2pi_block_scale *scale);
/** Returns the magnitude below which a price, or the multiplier of a copy, is negligible. */
double p2pi_least_multiplier(const p2pi_block_scale *scale);
/** Keep the penalty within this ratio of `rho`. */
void p2pi_couplings_limit(p2pi_couplings *self, double rho, double ratio);
/** Set rho unless it already has a value. */
void p2pi_couplings_begin(p2pi_couplings *self, double rho);
/** Reset rho and all values to 0. */
void p2pi_couplings_clear(p2pi_couplings *self);
/** Restart the schedule on which rho is adapted. */
void p2pi_couplings_restart(p2pi_couplings *self);

#endif
