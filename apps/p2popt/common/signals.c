/* All signal handling in the command-line tools. */
#include "common/signals.h"

#include <stddef.h>

static volatile sig_atomic_t stop_signal;
static bool hangup_is_taken;

static void
set_handler(int number, signals_handler *handler, int flags)
{
    sigaction(number, &(struct sigaction){ .sa_handler = handler, .sa_flags = flags }, NULL);
}

void
signals_prepare(void)
{
    /* A write beyond the file size limit then fails with EFBIG, like a write to a full disk. */
    set_handler(SIGXFSZ, SIG_IGN, 0);
    /* A parent may have ignored this signal. The system would then drop the exit status of each child. */
    set_handler(SIGCHLD, SIG_DFL, 0);
}

static void
handle_stop_signals(signals_handler *handler, int flags)
{
    struct sigaction hangup;
    sigset_t held;

    set_handler(SIGINT, handler, flags);
    set_handler(SIGTERM, handler, flags);
    if (!hangup_is_taken && sigaction(SIGHUP, NULL, &hangup) == 0 && hangup.sa_handler != SIG_IGN)
        set_handler(SIGHUP, handler, flags);
    sigemptyset(&held);
    sigaddset(&held, SIGTERM); /* see signals_shield */
    pthread_sigmask(SIG_UNBLOCK, &held, NULL);
}

static void
note_stop(int number)
{
    stop_signal = number;
}

void
signals_watch(void)
{
    handle_stop_signals(note_stop, 0);
}

void
signals_watch_once(void)
{
    handle_stop_signals(note_stop, (int)SA_RESETHAND);
}

int
signals_stopped(void)
{
    return stop_signal;
}

void
signals_catch(signals_handler *handler)
{
    handle_stop_signals(handler, SA_RESTART);
}

void
signals_release(void)
{
    handle_stop_signals(SIG_DFL, 0);
}

void
signals_take_hangup(signals_handler *handler)
{
    hangup_is_taken = true;
    set_handler(SIGHUP, handler, SA_RESTART);
}

void
signals_ignore_broken_pipes(void)
{
    set_handler(SIGPIPE, SIG_IGN, 0);
}

void
signals_die(int number)
{
    sigset_t fatal;

    set_handler(number, SIG_DFL, 0);
    sigemptyset(&fatal);
    sigaddset(&fatal, number);
    pthread_sigmask(SIG_UNBLOCK, &fatal, NULL); /* it is blocked in its own handler */
    raise(number);
}

static void
do_nothing(int number)
{
    (void)number;
}

/* SIGURG is ignored by default, so its handler changes nothing else. */
void
signals_interrupt(pthread_t thread)
{
    set_handler(SIGURG, do_nothing, SA_RESTART);
    pthread_kill(thread, SIGURG);
}

void
signals_block(sigset_t *before)
{
    sigset_t all;

    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, before);
}

void
signals_restore(const sigset_t *before)
{
    pthread_sigmask(SIG_SETMASK, before, NULL);
}

void
signals_shield(sigset_t *mask)
{
    sigemptyset(mask);
    sigaddset(mask, SIGINT);
    sigaddset(mask, SIGTERM);
    sigaddset(mask, SIGHUP);
}
