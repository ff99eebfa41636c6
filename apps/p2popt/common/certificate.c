/* Key files in CZMQ's CURVE certificate format: NAME holds the public key, and NAME_secret (mode 0600) both keys. */
#include "common/certificate.h"

#include "common/output_file.h"
#include "common/swarm_arguments.h"
#include "os_process.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <sodium.h>
#include <string.h>
#include <unistd.h>

enum { PATH_SIZE = 4096 };

p2p_status
certificate_new(p2p_identity *identity)
{
    p2pi_os_forbid_core_dumps();
    return p2p_identity_new(identity);
}

/* ZPL has no escapes, and a value stands between double quotes. A name with one is therefore also stored in hex. */
static void
put_name(FILE *stream, const char *name)
{
    char shown[P2P_TEXT_MAX], hex[2 * sizeof shown];

    snprintf(shown, sizeof shown, "%s", name);
    if (strchr(shown, '"') != NULL)
        fprintf(stream, "    exact-name = \"%s\"\n",
                sodium_bin2hex(hex, sizeof hex, (const unsigned char *)shown, strlen(shown)));
    for (char *quote = shown; (quote = strchr(quote, '"')) != NULL;)
        *quote = '\'';
    fprintf(stream, "    name = \"%s\"\n", shown);
}

/* CZMQ can write a certificate only to a path, and does not report a failed write. */
static p2p_status
add_file(p2p_save *save, const char *path, const char *name, const p2p_identity *identity, p2p_file_access access)
{
    const bool is_secret = access == P2P_FILE_SECRET;
    char signing_key[41];
    FILE *stream;

    P2P_TRY(p2p_identity_signing_key(identity, signing_key));
    P2P_TRY(p2p_save_open(save, path, access, &stream));
    if (is_secret) /* a buffer would keep the key in freed memory */
        setvbuf(stream, NULL, _IONBF, 0);
    fprintf(stream, "#   ZeroMQ CURVE %s\n\nmetadata\n",
            is_secret ? "**Secret** Certificate\n#   Do not give this file to anybody, or let others read it."
                      : "Public Certificate\n#   Exchange it securely, or verify its contents afterwards.");
    put_name(stream, name);
    fprintf(stream, "    signing-key = \"%s\"\ncurve\n    public-key = \"%s\"\n", signing_key, identity->public_key);
    if (is_secret)
        fprintf(stream, "    secret-key = \"%s\"\n", identity->secret_key);
    sodium_stackzero(2 * (size_t)BUFSIZ); /* fprintf formats for such a stream on the stack */
    return P2P_OK;
}

p2p_text
certificate_name(const char *shown, const char *hex)
{
    p2p_text name = { "" };

    if (hex[0] == '\0' ||
        sodium_hex2bin((unsigned char *)name.s, sizeof name.s - 1, hex, strlen(hex), NULL, NULL, NULL) != 0)
        snprintf(name.s, sizeof name.s, "%s", shown);
    return name;
}

static p2p_status
name_secret(char secret[PATH_SIZE], const char *path)
{
    if (strlen(path) > PATH_SIZE - 16)
        return p2p_fail(P2P_EIO, "%.60s...: the name is too long", path);
    snprintf(secret, PATH_SIZE, "%s_secret", path);
    return P2P_OK;
}

p2p_status
certificate_save(p2p_save *save, const char *path, const char *name, const p2p_identity *identity, bool force)
{
    char secret[PATH_SIZE];

    P2P_TRY(name_secret(secret, path));
    if (!force && (output_exists(path) || output_exists(secret)))
        return p2p_fail(P2P_EIO, "%s: %s; use --force to replace it", output_exists(path) ? path : secret,
                        strerror(EEXIST));
    P2P_TRY(add_file(save, secret, name, identity, P2P_FILE_SECRET));
    return add_file(save, path, name, identity, P2P_FILE_PLAIN);
}

p2p_status
certificate_write(const char *path, const char *name, const p2p_identity *identity, bool force)
{
    p2p_save save = { 0 };

    return p2p_save_finish(&save, certificate_save(&save, path, name, identity, force));
}

/* The public file may be missing, and one that belongs to another secret must not remain. */
static p2p_status
copy_pair(p2p_save *save, const char *from, const char *to)
{
    char from_secret[PATH_SIZE], to_secret[PATH_SIZE];

    P2P_TRY(name_secret(from_secret, from));
    P2P_TRY(name_secret(to_secret, to));
    P2P_TRY(p2p_save_copy(save, from_secret, to_secret));
    return output_exists(from) ? p2p_save_copy(save, from, to) : p2p_save_remove(save, to);
}

/* A node runs with the backup until the others know its new key, so a second rotation must not destroy it. */
static p2p_status
keep_earlier_backup(p2p_save *save, const char *old)
{
    char kept[PATH_SIZE + 16], secret[PATH_SIZE];
    unsigned number = 0;

    P2P_TRY(name_secret(secret, old));
    if (!output_exists(secret))
        return P2P_OK;
    do {
        snprintf(kept, sizeof kept, "%s-%u", old, ++number);
        P2P_TRY(name_secret(secret, kept));
    } while (output_exists(kept) || output_exists(secret));
    return copy_pair(save, old, kept);
}

static p2p_status
add_rotation(p2p_save *save, const char *path, const char *name, const p2p_identity *identity)
{
    char secret[PATH_SIZE], old[PATH_SIZE];
    p2p_identity before;

    P2P_TRY(name_secret(secret, path));
    snprintf(old, sizeof old, "%s.old", path);
    const p2p_status st = p2p_identity_read(&before, secret);

    p2p_identity_clear(&before);
    P2P_TRY(st);
    P2P_TRY(keep_earlier_backup(save, old));
    P2P_TRY(copy_pair(save, path, old));
    return certificate_save(save, path, name, identity, true);
}

p2p_status
certificate_rotate(const char *path, const char *name, const p2p_identity *identity)
{
    p2p_save save = { 0 };

    return p2p_save_finish(&save, add_rotation(&save, path, name, identity));
}

void
certificate_remove(const char *path)
{
    char secret[PATH_SIZE + 8];

    snprintf(secret, sizeof secret, "%s_secret", path);
    unlink(path);
    unlink(secret);
}

p2p_status
certificate_read(const char *file, p2p_identity *identity)
{
    char path[PATH_SIZE];

    P2P_TRY(name_secret(path, file));
    p2pi_os_forbid_core_dumps();
    return p2p_identity_read(identity, output_exists(path) ? path : file);
}

/* folder: "", or a path that ends with a slash. */
static size_t
count_secrets(const char *folder, char last[PATH_SIZE])
{
    DIR *list = opendir(folder[0] != '\0' ? folder : ".");
    size_t count = 0;

    if (list == NULL)
        return 0;
    for (const struct dirent *entry; (entry = readdir(list)) != NULL;)
        if (fnmatch("*.cert_secret", entry->d_name, FNM_PERIOD) == 0)
            count += snprintf(last, PATH_SIZE, "%s%s", folder, entry->d_name) < PATH_SIZE;
    closedir(list);
    return count;
}

static const char *
only_secret(const char *swarm_file)
{
    static char path[PATH_SIZE];
    const char *slash = strrchr(swarm_file, '/');
    char folder[PATH_SIZE];

    snprintf(folder, sizeof folder, "%.*s", slash != NULL ? (int)(slash + 1 - swarm_file) : 0, swarm_file);
    size_t count = count_secrets(folder, path);

    if (count == 0)
        count = count_secrets("", path);
    return count == 1 ? path : NULL;
}

const char *
certificate_find(const char *swarm_file)
{
    p2p_swarm *swarm;

    if (p2p_swarm_read(&swarm, swarm_file) != P2P_OK)
        return NULL;
    const bool has_keys = p2p_swarm_size(swarm) > 0 && swarm_is_encrypted(swarm);

    p2p_swarm_destroy(&swarm);
    return has_keys ? only_secret(swarm_file) : NULL;
}

p2p_text
site_file_name(const p2p_swarm *swarm, size_t rank)
{
    const char *name = p2p_swarm_node_name(swarm, rank);
    p2p_text text;

    if (name == NULL)
        snprintf(text.s, sizeof text.s, "%zu", rank);
    else
        snprintf(text.s, sizeof text.s, "%s", name);
    for (char *c = text.s; *c != '\0'; c++)
        if ((unsigned char)*c < 0x80 && !isalnum((unsigned char)*c) && strchr("-.", *c) == NULL)
            *c = '_';
    return text;
}
