/* Waiting for descriptors. Each new descriptor is closed on exec. A function that fails returns -1 and sets errno. */
#ifndef P2PI_OS_WAIT_H
#define P2PI_OS_WAIT_H

#include <poll.h>
#include <stddef.h>

/** The descriptor `fd` is readable from p2pi_os_event_set until p2pi_os_event_clear. Neither function waits. */
typedef struct {
    int fd; /* -1: the event is closed */
    int writer;
} p2pi_os_event;

/** Returns 0, or -1 with a closed event. */
int p2pi_os_event_open(p2pi_os_event *out);
void p2pi_os_event_set(const p2pi_os_event *self);
void p2pi_os_event_clear(const p2pi_os_event *self);
/** The event may be closed already. */
void p2pi_os_event_close(p2pi_os_event *self);

/** One descriptor that stands for several others. Without epoll, it has a thread. */
typedef struct p2pi_os_watch p2pi_os_watch;

/** Returns NULL and sets errno after a failure. The descriptors must stay open until the watch is destroyed. */
p2pi_os_watch *p2pi_os_watch_new(const int *fds, size_t count);
/** Returns a descriptor that becomes readable if one of the others is. It may stay so until p2pi_os_watch_renew. */
int p2pi_os_watch_fd(const p2pi_os_watch *self);
/** Call this after the descriptors were read, and before the next wait. */
void p2pi_os_watch_renew(p2pi_os_watch *self);
/** *self may be NULL. */
void p2pi_os_watch_destroy(p2pi_os_watch **self);

#endif
