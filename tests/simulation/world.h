/*
 * Eight sites with one exchange of messages per minute, on the virtual clock. The sites run the production code, and
 * write real checkpoints. A world is a function of its recipe and its faults. Only one world exists at a time.
 *
 *     world.c       the sites and their problem
 *     faults.c      failures of networks, computers and disks
 *     invariants.c  conditions that hold after every event
 *     episode.c     a run with faults, and the check of its result
 *     link_scenario.c  a run of any method over bad links, which ends by itself
 */
#ifndef WORLD_H
#define WORLD_H

#include "core/sim/sim_run.h"
#include "scratch_folder.h"

#include <p2popt/internal/node_details.h>

enum { SITES = 8, DIM = 6, MINUTE = 60, HOUR = 60 * MINUTE, DAY = 24 * HOUR };
enum { LAST_ROUNDS = 2 * SITES }; /* in which a common model may not have reached all sites */

/** The constants that the problem does not tell the sites. */
typedef enum { HIDES_NOTHING, HIDES_MU, HIDES_L_AND_MU } hiding;

typedef struct {
    uint64_t seed;
    const char *method, *compressor, *topology;
    const char *attack; /* of the last site, against trimmed-mean:f=1; NULL: all sites are honest */
    p2p_log_fn *on_log; /* gets the world as `user`; may be NULL */
    double speedup;     /* divides all times and timeouts that the sites see. Rounds then have fewer ticks */
    /* NULL, or names and values of more keys in turn. The run then ends by itself, and writes no checkpoints. */
    const char *const *keys;
    hiding hides;
} recipe;

/** The last report of a site. */
typedef struct {
    p2p_end end;
    uint32_t round;
    double x[DIM];
    unsigned absent;      /* bit i: site i has been absent */
    unsigned lacking;     /* bit i: site i was absent in the last rounds */
    unsigned unconfirmed; /* bit i: site i is an end of a broken link, or a notice says that it was missing */
    int is_unsettled;     /* a site has failed or returned in the last rounds */
} site_report;

typedef struct {
    recipe recipe;
    p2p_swarm *swarm;
    p2pi_sim_run *run;
    p2pi_sim *network;
    size_t honest;           /* sites 0 to honest - 1 */
    char folder[FOLDER_MAX]; /* of the checkpoints */
    char attack[128];
    p2p_node_details details; /* with the attack */
    struct site_data {
        double curvature[DIM], centre[DIM]; /* f_i(x) = sum_k curvature_k (x_k - centre_k)^2 / 2 */
        double optimum[DIM];
        p2p_data *rows;
    } data[SITES];
    site_report reports[SITES];
    size_t edges_down[SITES];   /* invariants.c: as the site has last seen them */
    uint32_t changed_in[SITES]; /* invariants.c: round of the site at its last link-state update */
    volatile int stop;
} world;

/** Returns the hiding of a seed. Only the methods that measure their constants in the rounds get any. */
hiding world_hiding(uint64_t seed, const char *method);

typedef enum {
    WORLD_REALISTIC,
    WORLD_IDEAL /* a reference run: fast rounds, without the attack and without checkpoints */
} world_kind;

/** Close the world also after a failure. */
p2p_status world_open(world *self, const recipe *recipe, world_kind kind);
void world_close(world *self);

/** Seconds since the start, as if there were no speedup. */
double world_now(const world *self);
/** Maximum distance of an entry of an honest site from the optimum. Infinite while one of them is down. */
double world_error(const world *self);
/** f(x) - f* of all sites. */
double world_gap(const world *self, const double *x);
/** An `on_log` for recipes. It prints a comment of TAP. */
p2p_log_fn world_print_log;
/** Round of a site; 0 while it is down. */
uint32_t world_round(const world *self, size_t site);

#endif
