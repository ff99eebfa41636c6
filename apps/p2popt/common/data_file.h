/* Loads the data file for commands that run all nodes on this machine. */
#ifndef P2POPT_DATA_FILE_H
#define P2POPT_DATA_FILE_H

#include <p2popt/internal/all.h>

/**
 * Read all rows, to be partitioned by p2p_data_split with `rule`. The first call reports how the file was
 * interpreted.
 */
p2p_status data_file_read(p2p_data **out, const char *path, const char *rule, const char *problem);
/** The same for the file of a swarm with this number of nodes. The max-byzantine setting affects its scaling. */
p2p_status data_file_read_for(p2p_data **out, const p2p_swarm *swarm, size_t nodes);
/** The same without the report. */
p2p_status data_file_read_quietly(p2p_data **out, const p2p_swarm *swarm, size_t nodes);

/** Print a summary of the data set and the reader's guesses to standard error, except for installed sample data. */
void data_file_report(const p2p_data *data, const char *path);

/** Returns the file of a spec such as csv:label=y:FILE. */
const char *data_file_path(const char *spec);

/** Returns NAME if the spec is sample:NAME, and otherwise NULL. */
const char *data_file_sample(const char *spec);

/** Print only the guesses. */
void data_file_report_guesses(const p2p_data *data);

/** For such a data set, print the positive class of the problem on standard error. */
void data_file_report_classes(const p2p_data *data, const char *path, const p2p_problem *problem);

/** Recommend scale and intercept=yes on standard error, if the problem with this spec needs them. */
void data_file_advise(const p2p_data *data, const char *path, const char *problem);

/** Copy data from a pipe, so that every node can read it. If *nodes is 0, partitioning by `column` sets it. */
p2p_status data_file_prepare(p2p_swarm *swarm, size_t *nodes);

/** Show the reading of a file as progress. */
p2p_reading_fn data_file_progress;

#endif
