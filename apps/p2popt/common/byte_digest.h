/* The 64-bit FNV-1a hash. It is duplicated here because the library does not export its implementation. */
#ifndef BYTE_DIGEST_H
#define BYTE_DIGEST_H

#include <stdint.h>
#include <stdio.h>

/** The digest of no bytes. */
#define BYTE_DIGEST_START UINT64_C(0xcbf29ce484222325)

static inline uint64_t
byte_digest_add(uint64_t digest, uint8_t byte)
{
    return (digest ^ byte) * UINT64_C(0x100000001b3);
}

/** The final 0 is included, and separates consecutive texts. NULL counts as empty. */
static inline uint64_t
byte_digest_add_text(uint64_t digest, const char *text)
{
    for (; text != NULL && *text != '\0'; text++)
        digest = byte_digest_add(digest, (uint8_t)*text);
    return byte_digest_add(digest, 0);
}

/** Returns false if the file cannot be opened. */
static inline bool
byte_digest_add_file(uint64_t *digest, const char *path)
{
    FILE *file = fopen(path, "re");

    if (file == NULL)
        return false;
    for (int byte; (byte = getc_unlocked(file)) != EOF;)
        *digest = byte_digest_add(*digest, (uint8_t)byte);
    fclose(file);
    return true;
}

#endif
