/* Reports the process state to the service manager, using the sd_notify(3) protocol. */
#include "operate/service_notify.h"

#include "common/monotonic.h"
#include "os_descriptor.h"

#include <fcntl.h>
#include <math.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

void
service_notify(const char *assignments)
{
    const char *name = getenv("NOTIFY_SOCKET");
    struct sockaddr_un to = { .sun_family = AF_UNIX };
    size_t len = name == NULL ? 0 : strlen(name);
    int fd;

    if (len < 2 || len >= sizeof to.sun_path || (*name != '/' && *name != '@'))
        return;
    memcpy(to.sun_path, name, len);
    if (*name == '@')
        to.sun_path[0] = '\0'; /* the abstract name space of Linux */
    if ((fd = p2pi_os_socket(AF_UNIX, SOCK_DGRAM)) < 0)
        return;
    fcntl(fd, F_SETFL, O_NONBLOCK);
    (void)sendto(fd, assignments, strlen(assignments), MSG_NOSIGNAL, (const struct sockaddr *)&to,
                 (socklen_t)(offsetof(struct sockaddr_un, sun_path) + len));
    close(fd);
}

/* Half of the time after which the manager takes the process for dead; infinite without a watchdog. */
static double
watchdog_interval(void)
{
    const char *text = getenv("WATCHDOG_USEC");
    const double seconds = text != NULL ? strtod(text, NULL) * 1e-6 : 0;

    return seconds > 0 ? seconds / 2 : INFINITY;
}

void
service_works(void)
{
    static double due = -INFINITY;
    const double now = monotonic_seconds();

    if (now < due)
        return;
    service_notify(due < 0 ? "READY=1\nWATCHDOG=1" : "WATCHDOG=1");
    due = now + watchdog_interval();
}

void
service_stops(bool has_succeeded)
{
    if (has_succeeded)
        service_works();
    service_notify("STOPPING=1");
}
