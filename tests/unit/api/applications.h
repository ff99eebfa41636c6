/*
 * Three applications with one node each, connected by sockets. They use only the public interface.
 *
 * Each node minimises a quadratic whose minimiser has the entries rank + i % 5, so the swarm's optimum is that of
 * node 1. The curvatures lie between 1 and 2.
 */
#ifndef APPLICATIONS_H
#define APPLICATIONS_H

#include "runner.h"

#include <math.h>
#include <p2popt/internal/all.h>

enum { NODES = 3, LAYERS = 3, WIDTH = 8, DIM = LAYERS * WIDTH };

typedef struct {
    p2p_node_config config; /* its user is this struct */
    p2p_node_details details;
    p2p_loop_config own;
    p2p_problem_definition table;
    p2p_node *node;
    p2p_event event;
    double x[DIM], g[DIM];
    double shift; /* added to the minimiser */
    unsigned gradients;
} application;

extern application apps[NODES];
extern p2p_swarm *swarm;

/** Create the swarm from alternating setting names and values, and initialise `apps`. */
#define DESCRIBE(...) describe((const char *const[]){ __VA_ARGS__, NULL })
void describe(const char *const *settings);
void close_apps(void);

/* open_own creates a node for an application-driven loop, and open_callback one that calls `gradient` itself. */
p2p_status open_own(application *self);
p2p_status open_callback(application *self);
void open_all(p2p_status (*open)(application *));
/** For p2p_swarm_run. */
p2p_status problem_of(void *user, size_t rank, p2p_problem **out);

/** Gradient of a quadratic, for p2p_problem_definition. */
p2p_status gradient(void *self, p2p_view x, const size_t *idx, size_t count, p2p_vec g);
/** Set g to this gradient at x. */
void compute(application *self);
/** Maximum distance of an entry of x from the optimum of the swarm. */
double error_of(const double *x);

/** Step the open nodes in one thread, and compute their gradients, until each has ended or completed `rounds`. */
void run_until(uint32_t rounds);

#endif
