/*
 * Scope guards that change a thread's state temporarily, so that the library does not disturb the host application.
 * Each guard restores the state when its block is left, even by an exception.
 */
#ifndef P2PI_HOST_H
#define P2PI_HOST_H

#include "core/base/numeric/flush.h"

#include <p2popt/status.h>
#include <pthread.h>
#include <signal.h>

/** Flush denormal numbers to zero on this thread. */
#define P2PI_FLUSHED __attribute__((cleanup(p2pi_restore_flush), unused)) unsigned flush_ = p2pi_flush_enter()
/** Defer pthread_cancel. ZeroMQ may end the process if a thread is cancelled within one of its functions. */
#define P2PI_NO_CANCEL __attribute__((cleanup(p2pi_restore_cancel), unused)) int cancel_ = p2pi_defer_cancel()
/** Defer all signals of this thread. The block must not wait, because Ctrl-C would have no effect. */
#define P2PI_NO_SIGNALS __attribute__((cleanup(p2pi_restore_signals), unused)) sigset_t mask_ = p2pi_defer_signals()

static inline void
p2pi_restore_flush(unsigned *before)
{
    p2pi_flush_leave(*before);
}

static inline int
p2pi_defer_cancel(void)
{
    int before;

    pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &before);
    return before;
}

static inline void
p2pi_restore_cancel(int *before)
{
    pthread_setcancelstate(*before, NULL);
}

static inline sigset_t
p2pi_defer_signals(void)
{
    sigset_t all, before;

    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    return before;
}

static inline void
p2pi_restore_signals(sigset_t *before)
{
    pthread_sigmask(SIG_SETMASK, before, NULL);
}

/** Like pthread_create, but the new thread blocks all signals, because handling them is up to the application. */
static inline int
p2pi_start_thread(pthread_t *thread, void *(*run)(void *), void *argument)
{
    P2PI_NO_SIGNALS;

    return pthread_create(thread, NULL, run, argument);
}

static inline p2p_status
p2pi_fail_null(const char *function)
{
    p2p_fail(P2P_EINVAL, "%s: a required argument is NULL", function);
    return P2P_EINVAL;
}

#endif
