/* Key files in CZMQ's CURVE certificate format: NAME holds the public key, and NAME_secret (mode 0600) both keys. */
#include "common/certificate.h"

#include "common/swarm_arguments.h"
#include "os_process.h"

#include <ctype.h>
#include <czmq.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <sodium.h>
#include <string.h>
#include <unistd.h>

enum { PATH_SIZE = 4096, TEMPORARY_SIZE = PATH_SIZE + 32 };

p2p_status
certificate_new(p2p_identity *identity)
{
    p2pi_os_forbid_core_dumps();
    return p2p_identity_new(identity);
}

/* Claim the final name with an empty file, so that no one else's certificate is ever replaced. */
static p2p_status
claim(const char *path, bool force)
{
    int fd;

    if (force)
        return P2P_OK;
    if ((fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)) < 0)
        return p2p_fail(P2P_EIO, "%s: %s%s", path, strerror(errno),
                        errno == EEXIST ? "; use --force to replace it" : "");
    close(fd);
    return P2P_OK;
}

/* A full disk shows here: czmq does not look whether its writes succeeded. */
static p2p_status
verify(const char *temporary, const p2p_identity *identity, const char *path)
{
    p2p_identity read;
    const bool equal =
        p2p_identity_read(&read, temporary) == P2P_OK && strcmp(read.secret_key, identity->secret_key) == 0;

    p2p_identity_clear(&read);
    if (!equal)
        return p2p_fail(P2P_EIO, "%s: the written key cannot be read back: is the disk full?", path);
    return P2P_OK;
}

/* A key must outlast a reboot. */
static void
sync_file(const char *path)
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC);

    if (fd >= 0) {
        fsync(fd);
        close(fd);
    }
}

/* Write both files under temporary names, then rename; the secret first, so that a public file has its secret. */
static p2p_status
save(zcert_t *certificate, const p2p_identity *identity, const char *path, const char *secret)
{
    char temporary[TEMPORARY_SIZE], temporary_secret[TEMPORARY_SIZE + 8];
    p2p_status st = P2P_OK;

    snprintf(temporary, sizeof temporary, "%s.%ld", path, (long)getpid());
    snprintf(temporary_secret, sizeof temporary_secret, "%s_secret", temporary);
    if (zcert_save(certificate, temporary) != 0)
        st = p2p_fail(P2P_EIO, "%s: %s", path, strerror(errno));
    else
        st = verify(temporary_secret, identity, secret);
    sync_file(temporary_secret);
    sync_file(temporary);
    if (st == P2P_OK && (rename(temporary_secret, secret) != 0 || rename(temporary, path) != 0))
        st = p2p_fail(P2P_EIO, "%s: %s", path, strerror(errno));
    if (st != P2P_OK) {
        unlink(temporary);
        unlink(temporary_secret);
    }
    return st;
}

/* ZPL has no escapes, and czmq puts each value between double quotes. Such a name is therefore also stored in hex. */
static void
set_name(zcert_t *certificate, const char *name)
{
    char shown[P2P_TEXT_MAX], hex[2 * sizeof shown];

    snprintf(shown, sizeof shown, "%s", name);
    if (strchr(shown, '"') != NULL)
        zcert_set_meta(certificate, "exact-name", "%s",
                       sodium_bin2hex(hex, sizeof hex, (const unsigned char *)shown, strlen(shown)));
    for (char *quote = shown; (quote = strchr(quote, '"')) != NULL;)
        *quote = '\'';
    zcert_set_meta(certificate, "name", "%s", shown);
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

p2p_status
certificate_write(const char *path, const char *name, const p2p_identity *identity, bool force)
{
    char secret[PATH_SIZE], signing_key[41];
    uint8_t public_key[32], secret_key[32];
    zcert_t *certificate;
    p2p_status st;

    if (strlen(path) > PATH_SIZE - 16)
        return p2p_fail(P2P_EIO, "%.60s...: the name is too long", path);
    snprintf(secret, sizeof secret, "%s_secret", path);
    P2P_TRY(p2p_identity_signing_key(identity, signing_key));
    P2P_TRY(claim(path, force));
    st = claim(secret, force);
    if (st != P2P_OK) {
        unlink(path);
        return st;
    }
    zmq_z85_decode(public_key, identity->public_key);
    zmq_z85_decode(secret_key, identity->secret_key);
    certificate = zcert_new_from(public_key, secret_key);
    set_name(certificate, name);
    zcert_set_meta(certificate, "signing-key", "%s", signing_key);
    st = save(certificate, identity, path, secret);
    sodium_memzero(secret_key, sizeof secret_key);
    sodium_memzero((void *)zcert_secret_key(certificate), sizeof secret_key);
    sodium_memzero((void *)zcert_secret_txt(certificate), sizeof identity->secret_key);
    zcert_destroy(&certificate);
    if (st != P2P_OK && !force)
        certificate_remove(path);
    return st;
}

/* The file under a second name, which replaces what had it. */
static p2p_status
keep(const char *path, const char *kept)
{
    char temporary[TEMPORARY_SIZE + 8];
    p2p_status st = P2P_OK;

    snprintf(temporary, sizeof temporary, "%s.%ld", kept, (long)getpid());
    if (link(path, temporary) != 0 || rename(temporary, kept) != 0)
        st = p2p_fail(P2P_EIO, "%s: %s", kept, strerror(errno));
    unlink(temporary); /* still there where both names were the same file already */
    return st;
}

p2p_status
certificate_rotate(const char *path, const char *name, const p2p_identity *identity)
{
    char secret[PATH_SIZE], old[PATH_SIZE], old_secret[PATH_SIZE + 8];
    p2p_identity before;
    p2p_status st;

    if (strlen(path) > PATH_SIZE - 16)
        return p2p_fail(P2P_EIO, "%.60s...: the name is too long", path);
    snprintf(secret, sizeof secret, "%s_secret", path);
    snprintf(old, sizeof old, "%s.old", path);
    snprintf(old_secret, sizeof old_secret, "%s_secret", old);
    st = p2p_identity_read(&before, secret);
    p2p_identity_clear(&before);
    P2P_TRY(st);
    P2P_TRY(keep(secret, old_secret));
    P2P_TRY(keep(path, old));
    return certificate_write(path, name, identity, true);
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

    if (strlen(file) > PATH_SIZE - 16)
        return p2p_fail(P2P_EIO, "%.60s...: the name is too long", file);
    snprintf(path, sizeof path, "%s_secret", file);
    p2pi_os_forbid_core_dumps();
    return p2p_identity_read(identity, access(path, F_OK) == 0 ? path : file);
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
