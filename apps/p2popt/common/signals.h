/*
 * All signal handling in the command-line tools. The *stop signals* are SIGINT, SIGTERM and SIGHUP, except that
 * SIGHUP does not stop the process under nohup or after signals_take_hangup.
 */
#ifndef SIGNALS_H
#define SIGNALS_H

#include <pthread.h>
#include <signal.h>

typedef void signals_handler(int number);

/** Call this at the start of a program. */
void signals_prepare(void);

/** From now on, a stop signal only interrupts a system call, and sets signals_stopped. */
void signals_watch(void);
/** As signals_watch, but a signal that is repeated ends the process. */
void signals_watch_once(void);
/** Returns the stop signal that has arrived while it was watched, or 0. */
int signals_stopped(void);

/** Call a handler for each stop signal. Reads and writes continue after it, but poll returns. */
void signals_catch(signals_handler *handler);
/** From now on, a stop signal ends the process again. */
void signals_release(void);
/** Call a handler for SIGHUP, which then stops nothing. */
void signals_take_hangup(signals_handler *handler);

/** From now on, a write to a pipe without a reader fails with EPIPE. */
void signals_ignore_broken_pipes(void);
/** End this process by a signal. A handler may call this. */
void signals_die(int number);

/** Make a thread restart the read or write in which it is blocked. */
void signals_interrupt(pthread_t thread);

/** Block all signals until signals_restore. A thread that starts in between receives none. */
void signals_block(sigset_t *before);
void signals_restore(const sigset_t *before);

/**
 * Get the mask of a child that only its parent stops. SIGTERM waits for its handler. SIGINT and SIGHUP stay blocked.
 */
void signals_shield(sigset_t *mask);

#endif
