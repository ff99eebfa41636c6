/*
 * For LD_PRELOAD. The addresses of a host NAME.test are in the file of that name. If the file is empty, the look-up creates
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
    *out = NULL;
    for (struct addrinfo **end = out; fscanf(file, "%63s", address) == 1;)
        if (real(address, port, hints, end) == 0)
            while (*end != NULL)
                end = &(*end)->ai_next;
    fclose(file);
    if (*out != NULL)
        return 0;
    close(creat("pending", 0600));
    for (;;)
        pause();
}
