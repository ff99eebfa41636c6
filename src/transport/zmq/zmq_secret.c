#include "transport/zmq/zmq_secret.h"

#include "base/fail.h"
#include "base/traces.h"
#include "transport/zmq/imports.h"
#include "transport/zmq/zmq_ephemeral.h"
#include "transport/zmq/zmq_socket.h"

#include <pthread.h>
#include <sodium.h>
#include <string.h>
#include <sys/queue.h>
#include <zmq.h>

enum { KEY = 32, Z85_KEY = 40 };

struct p2pi_zmq_secret {
    LIST_ENTRY(p2pi_zmq_secret) others;
    uint8_t public_key[KEY], key[KEY], handle[KEY];
};

static LIST_HEAD(, p2pi_zmq_secret) secrets;
static pthread_rwlock_t lock = PTHREAD_RWLOCK_INITIALIZER; /* protects the list */
static pthread_once_t once = PTHREAD_ONCE_INIT;
static p2pi_function box, box_open;
static int has_handles, hides_ephemeral;

/* ---- calls of ZeroMQ */

static int
call_with_key(p2pi_function function, uint8_t *out, const uint8_t *in, unsigned long long len, const uint8_t *nonce,
              const uint8_t *public_key, const uint8_t *handle)
{
    const p2pi_zmq_secret *s;
    int result;

    pthread_rwlock_rdlock(&lock);
    for (s = LIST_FIRST(&secrets); s != NULL && sodium_memcmp(s->handle, handle, KEY) != 0;)
        s = LIST_NEXT(s, others);
    result = ((__typeof__(&crypto_box))function)(out, in, len, nonce, public_key, s != NULL ? s->key : handle);
    pthread_rwlock_unlock(&lock);
    p2pi_erase_traces(P2PI_PUBLIC_KEY_STACK);
    return result;
}

static int
on_box(uint8_t *out, const uint8_t *in, unsigned long long len, const uint8_t *nonce, const uint8_t *public_key,
       const uint8_t *handle)
{
    return call_with_key(box, out, in, len, nonce, public_key, handle);
}

static int
on_box_open(uint8_t *out, const uint8_t *in, unsigned long long len, const uint8_t *nonce, const uint8_t *public_key,
            const uint8_t *handle)
{
    return call_with_key(box_open, out, in, len, nonce, public_key, handle);
}

static void
redirect(void)
{
    const void *zmq = p2pi_zmq_library();

    has_handles = p2pi_import_redirect(zmq, "crypto_box", (p2pi_function)on_box, &box) &&
                  p2pi_import_redirect(zmq, "crypto_box_open", (p2pi_function)on_box_open, &box_open);
    hides_ephemeral = p2pi_zmq_hide_ephemeral(zmq);
}

int
p2pi_zmq_secrets_are_hidden(void)
{
    pthread_once(&once, redirect);
    return has_handles && hides_ephemeral;
}

/* ---- secrets */

static int
decode(uint8_t key[KEY], const char *text)
{
    const int valid = strnlen(text, Z85_KEY + 1) == Z85_KEY && zmq_z85_decode(key, text) != NULL;

    p2pi_erase_traces(P2PI_PUBLIC_KEY_STACK);
    return valid;
}

p2p_status
p2pi_zmq_secret_new(p2pi_zmq_secret **out, const p2p_identity *identity)
{
    p2pi_zmq_secret *self = *out = sodium_init() >= 0 ? sodium_malloc(sizeof *self) : NULL;

    if (self == NULL)
        return p2pi_fail_memory("secret key", sizeof *self);
    pthread_once(&once, redirect);
    randombytes_buf(self->handle, KEY);
    pthread_rwlock_wrlock(&lock);
    LIST_INSERT_HEAD(&secrets, self, others);
    pthread_rwlock_unlock(&lock);
    if (decode(self->public_key, identity->public_key) && decode(self->key, identity->secret_key))
        return P2P_OK;
    return p2p_fail(P2P_EINVAL, "the key pair is invalid: expected two keys with 40 characters of Z85");
}

int
p2pi_zmq_secret_lend(const p2pi_zmq_secret *self, void *socket)
{
    return zmq_setsockopt(socket, ZMQ_CURVE_PUBLICKEY, self->public_key, KEY) == 0 &&
           zmq_setsockopt(socket, ZMQ_CURVE_SECRETKEY, has_handles ? self->handle : self->key, KEY) == 0;
}

void
p2pi_zmq_secret_destroy(p2pi_zmq_secret **self)
{
    if (*self == NULL)
        return;
    pthread_rwlock_wrlock(&lock);
    LIST_REMOVE(*self, others);
    pthread_rwlock_unlock(&lock);
    sodium_free(*self);
    *self = NULL;
}
