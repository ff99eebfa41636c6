/*
 * For LD_PRELOAD. The address of a host NAME.test is in the file of that name. If the file is empty, the look-up creates
 * the file "pending" and never returns. Without the file, the host is unknown.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

int
getaddrinfo(const char *host, const char *port, const struct addrinfo *hints, struct addrinfo **out)
{
    __typeof__(getaddrinfo) *real = dlsym(RTLD_NEXT, "getaddrinfo");
    char address[64];

    if (host == NULL || strstr(host, ".test") == NULL || (hints != NULL && hints->ai_flags & AI_NUMERICHOST))
        return real(host, port, hints, out);
    FILE *file = fopen(host, "r");

    if (file == NULL)
        return EAI_NONAME;
    const int count = fscanf(file, "%63s", address);

    fclose(file);
    if (count == 1)
        return real(address, port, hints, out);
    close(creat("pending", 0600));
    for (;;)
        pause();
}
