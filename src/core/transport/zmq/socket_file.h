/* Makes and removes the listening socket of an ipc:// endpoint, without harming another file at its path. */
#ifndef P2PI_SOCKET_FILE_H
#define P2PI_SOCKET_FILE_H

#include <p2popt/status.h>
#include <sys/types.h>

/**
 * Listen at ipc://PATH, or at ipc://@NAME in the abstract namespace of Linux. Only a socket that no process uses is
 * replaced.
 *
 * @param fd    set to the socket, which the caller closes also after an error; -1: none.
 * @param inode set to that of its file; 0: none.
 * @return P2P_OK; P2P_EIO.
 */
p2p_status p2pi_socket_file_listen(const char *endpoint, int *fd, ino_t *inode);

/** Remove the socket if it still has this inode. A later start of the node may have replaced it. */
void p2pi_socket_file_remove(const char *endpoint, ino_t inode);

#endif
