/* File descriptors. Each new one is closed on exec. A function that fails returns -1 and sets errno. */
#ifndef P2PI_OS_DESCRIPTOR_H
#define P2PI_OS_DESCRIPTOR_H

#include <poll.h>
#include <signal.h>
#include <stddef.h>

/** This text and the number of a descriptor are a path by which a process opens its file again. */
#define P2PI_OS_OWN_DESCRIPTORS "/proc/self/fd/"
/** Write a path by which this process and its children open the file of a descriptor again. */
void p2pi_os_descriptor_path(int fd, char *path, size_t cap);

/** As pipe. */
int p2pi_os_pipe(int ends[2]);
/** Make an empty file in memory. It has no path, and the name serves only for debugging. */
int p2pi_os_memory_file(const char *name);

/** As socket, with the default protocol. */
int p2pi_os_socket(int domain, int type);
/** As accept, without the address. */
int p2pi_os_accept(int listener);
/** Send without delay, and let a TCP connection fail if its other end has not answered for this number of seconds. */
void p2pi_os_watch_connection(int fd, double seconds);
/** Get the user at the other end of a local socket. Returns 0 or -1. */
int p2pi_os_peer_user(int fd, unsigned long *user);

/** Make an event: a descriptor that is readable from p2pi_os_event_set until p2pi_os_event_clear. Neither waits. */
int p2pi_os_event(void);
void p2pi_os_event_set(int event);
void p2pi_os_event_clear(int event);

/** As poll. The thread has this signal mask while it waits. */
int p2pi_os_poll(struct pollfd *fds, size_t count, int milliseconds, const sigset_t *mask);

/**
 * Take a shared lock on a range of bytes, until the descriptor is closed. The file may be a folder.
 *
 * @return 1 if another descriptor has a lock within the range. 0 if none has, or if the file system has no locks.
 */
int p2pi_os_lock_range(int fd, long first, long count);

/** Returns the number of columns of a terminal, or 0 if it is unknown. */
int p2pi_os_terminal_width(int fd);

#endif
