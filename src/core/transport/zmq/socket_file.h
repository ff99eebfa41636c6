/*
 * Manages the socket file of an ipc://PATH endpoint, because zmq_bind removes whatever it finds at PATH and zmq_close
 * leaves the socket file behind.
 */
#ifndef P2PI_SOCKET_FILE_H
#define P2PI_SOCKET_FILE_H

#include <p2popt/status.h>
#include <sys/types.h>

/** P2P_EIO unless zmq_bind would remove nothing, or only a socket that no process uses. Other endpoints pass. */
p2p_status p2pi_socket_file_check(const char *endpoint);

/** Returns the inode of the socket of an endpoint, or 0 if there is none. */
ino_t p2pi_socket_file_inode(const char *endpoint);

/** Remove the socket if it still has this inode. A later start of the node may have replaced it. */
void p2pi_socket_file_remove(const char *endpoint, ino_t inode);

#endif
