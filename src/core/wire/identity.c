/* CURVE key pairs in the certificate files of czmq. The reader supports the part of ZPL that these files use. */
#include <p2popt/internal/save.h>
#include <p2popt/node.h>

#include "core/base/host.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zmq.h>

enum { CERTIFICATE_MAX = 16384, KEY_LEN = 40 };
/* Bytes of stack that are erased after ZeroMQ has computed with a secret key. Registers keep their content. */
enum { KEY_STACK = 16384 };

void
p2p_identity_clear(p2p_identity *self)
{
    if (self != NULL)
        sodium_memzero(self, sizeof *self);
}

p2p_status
p2p_identity_new(p2p_identity *out)
{
    bool made;

    if (out == NULL)
        return p2pi_fail_null(__func__);
    made = zmq_curve_keypair(out->public_key, out->secret_key) == 0;
    sodium_stackzero(KEY_STACK);
    if (made)
        return P2P_OK;
    p2p_identity_clear(out);
    return p2p_fail(P2P_EIO, "a key pair cannot be generated: %s", zmq_strerror(zmq_errno()));
}

/* Read the text and the permissions of a key file. */
static p2p_status
read_key_file(const char *path, char text[CERTIFICATE_MAX + 1], unsigned *mode)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    p2p_status st = P2P_OK;
    struct stat info;
    ssize_t got = 0;
    size_t used = 0;

    if (fd < 0)
        return p2p_fail(P2P_EIO, "%s: cannot be read: %s", path, strerror(errno));
    if (fstat(fd, &info) != 0)
        st = p2p_fail(P2P_EIO, "%s: cannot be read: %s", path, strerror(errno));
    else if (!S_ISREG(info.st_mode))
        st = p2p_fail(P2P_EIO, "%s: expected a file", path);
    else
        *mode = info.st_mode & 07777;
    while (st == P2P_OK && used < CERTIFICATE_MAX && (got = read(fd, text + used, CERTIFICATE_MAX - used)) > 0)
        used += (size_t)got;
    if (st == P2P_OK && got < 0)
        st = p2p_fail(P2P_EIO, "%s: cannot be read: %s", path, strerror(errno));
    if (st == P2P_OK && used == CERTIFICATE_MAX)
        st = p2p_fail(P2P_EPARSE, "%s: too long for a key file", path);
    text[used] = '\0';
    if (st == P2P_OK && strlen(text) != used)
        st = p2p_fail(P2P_EPARSE, "%s: not a text file", path);
    close(fd);
    return st;
}

/* Read the quoted Z85 key after "name =". No error contains the secret. */
static bool
take_key(const char *line, const char *name, char key[KEY_LEN + 1])
{
    const char *at = line + strlen(name);
    char quote;

    at += strspn(at, " \t");
    if (*at++ != '=')
        return false;
    at += strspn(at, " \t");
    quote = *at++;
    if ((quote != '"' && quote != '\'') || strchr(at, quote) != at + KEY_LEN)
        return false;
    memcpy(key, at, KEY_LEN);
    key[KEY_LEN] = '\0';
    return true;
}

static p2p_status
parse_key_pair(p2p_identity *out, const char *path, char *text)
{
    static const char *const names[] = { "public-key", "secret-key" };
    char *const keys[] = { out->public_key, out->secret_key };
    char *line = text, *end, check[41];
    unsigned number = 0;

    for (; line != NULL && *line != '\0'; line = end) {
        if ((end = strchr(line, '\n')) != NULL)
            *end++ = '\0';
        number++;
        line += strspn(line, " \t");
        for (size_t i = 0; i < 2; i++)
            if (strncmp(line, names[i], strlen(names[i])) == 0 && !take_key(line, names[i], keys[i]))
                return p2p_fail(P2P_EPARSE, "%s:%u: expected %s = \"40 characters of Z85\"", path, number, names[i]);
    }
    for (size_t i = 0; i < 2; i++)
        if (keys[i][0] == '\0')
            return p2p_fail(P2P_EPARSE, "%s: has no %s; expected a secret key file (NAME_secret)", path, names[i]);
    if (zmq_curve_public(check, out->secret_key) != 0)
        return p2p_fail(P2P_EPARSE, "%s: secret-key is not Z85", path);
    if (strcmp(check, out->public_key) != 0)
        return p2p_fail(P2P_EPARSE, "%s: public-key does not belong to secret-key", path);
    return P2P_OK;
}

p2p_status
p2p_identity_read(p2p_identity *out, const char *path)
{
    char text[CERTIFICATE_MAX + 1];
    unsigned mode = 0;
    p2p_status st;

    if (out == NULL || path == NULL)
        return p2pi_fail_null(__func__);
    memset(out, 0, sizeof *out);
    P2P_TRY(p2p_save_recover(path));
    st = read_key_file(path, text, &mode);
    if (st == P2P_OK)
        st = parse_key_pair(out, path, text);
    if (st == P2P_OK && (mode & 077)) /* only now is the file known to hold a secret */
        st = p2p_fail(P2P_EREFUSED, "%s: mode %04o lets others read the secret key; run chmod 600 on it", path, mode);
    sodium_memzero(text, sizeof text);
    sodium_stackzero(KEY_STACK);
    if (st != P2P_OK)
        p2p_identity_clear(out);
    return st;
}
