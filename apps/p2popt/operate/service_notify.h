/* Reports the process state to the service manager, using the sd_notify(3) protocol. */
#ifndef SERVICE_NOTIFY_H
#define SERVICE_NOTIFY_H

/**
 * Send assignments, one a line ("READY=1\nSTATUS=round 5"), as one datagram to the socket that NOTIFY_SOCKET names.
 *
 * Never waits; without NOTIFY_SOCKET, or without a reader, nothing happens.
 */
void service_notify(const char *assignments);

/**
 * The process does its work: the first call says that it is ready, later ones feed the watchdog as often as it needs.
 */
void service_works(void);

/**
 * The process is about to exit. This starts the manager's stop timeout, so no long wait may follow. systemd counts a
 * success before READY=1 as a failure, so a process that had nothing to do says that too.
 */
void service_stops(bool has_succeeded);

#endif
