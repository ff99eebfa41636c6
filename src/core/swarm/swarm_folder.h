/* Confines the files that a configuration names to its own folder. */
#ifndef P2PI_SWARM_FOLDER_H
#define P2PI_SWARM_FOLDER_H

#include "core/swarm/configuration.h"

/**
 * Check a file that a setting names. A setting that the application has set since, and any of a launched job, may
 * name every file.
 *
 * @param setting such as P2PI_SETTING_data.
 * @param remedy ends the error message.
 * @return P2P_OK; P2P_EINVAL if the file is outside the folder of the configuration.
 */
p2p_status p2pi_swarm_check_path(const p2p_swarm *self, size_t setting, const char *path, const char *remedy);

/** Check the files of `topology` and `mixing` in that way. After an error, *setting is the one at fault. */
p2p_status p2pi_swarm_check_graph_files(const p2p_swarm *self, const char **setting);

#endif
