/* A member that records. A node hashes each sum that it learns, and this library appends it to the file $SUMS. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int
crypto_generichash_update(void *state, const unsigned char *in, unsigned long long inlen)
{
    int (*real)(void *, const unsigned char *, unsigned long long);
    const void *address = dlsym(RTLD_NEXT, "crypto_generichash_update");
    const char *path = getenv("SUMS");
    FILE *file = path != NULL && inlen % sizeof(double) == 0 ? fopen(path, "ab") : NULL;

    if (file != NULL) {
        fwrite(&inlen, sizeof inlen, 1, file);
        fwrite(in, 1, inlen, file);
        fclose(file);
    }
    memcpy((void *)&real, (const void *)&address, sizeof real);
    return real(state, in, inlen);
}
