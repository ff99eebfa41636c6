/*
 * Recognises the restart of a node whose run is over, which would otherwise wait for neighbours that have finished
 * too.
 *
 * A run that ends by itself leaves two marks beside its checkpoints (owner_mark.h): one for its settings, result and
 * exit status, and one for its data files. The checkpoint also has a digest of the rows, but a site with local data
 * can compare that only after it has pooled its column statistics with the neighbours.
 */
#ifndef FINISHED_RUN_H
#define FINISHED_RUN_H

#include "operate/node_request.h"

typedef struct {
    const node_request *request; /* NULL: this node keeps no marks */
    uint64_t settings, data;     /* digests */
    bool is_found;               /* the output folder has the result of a finished run with these settings */
    int status;                  /* the exit status of that run */
} finished_run;

/** Look for the marks, and observe the data files that this thread reads until finished_run_data_read. */
void finished_run_open(finished_run *self, const node_request *request, const p2p_swarm *swarm);
void finished_run_data_read(void);
/** Call this when the run has ended by itself, and its result is written. */
void finished_run_record(const finished_run *self, int status);
/** Returns true if the run had finished, and the neighbours have had enough time to restart. */
bool finished_run_stops_waiting(const finished_run *self, const p2p_health *health, const p2p_neighbour *neighbours);
/** Point to the existing result. P2P_EREFUSED: the data have changed. */
p2p_status finished_run_print(const finished_run *self);

#endif
