/* A background thread for periodic work. It receives no signals, and its sleep can be interrupted. */
#ifndef SIDE_THREAD_H
#define SIDE_THREAD_H

#include <pthread.h>

typedef struct {
    pthread_t thread;
    pthread_mutex_t lock;
    pthread_cond_t woken;
    bool running, ending;
} side_thread;

/** Returns 0, or the error number of pthread_create. */
int side_thread_start(side_thread *self, void *(*work)(void *), void *user);
/** For the thread itself: wait for some seconds. Returns false as soon as the thread must end. */
bool side_thread_pause(side_thread *self, double seconds);
/** Ask the thread to end. A thread that is not running is ignored. */
void side_thread_end(side_thread *self);
/** As side_thread_end, and wait for the end. */
void side_thread_join(side_thread *self);

#endif
