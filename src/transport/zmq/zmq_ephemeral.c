#include "transport/zmq/zmq_ephemeral.h"

#include "base/grow.h"
#include "base/traces.h"
#include "transport/zmq/imports.h"

#include <pthread.h>
#include <sodium.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

enum {
    SECRET_BYTES = 3 * 32, /* at a server, a public key and the key of the cookie follow the secret key */
    OBJECT_LEAST = 512,    /* bytes of an object with keys. Most other blocks are messages */
    OBJECT_MOST = 4096
};

typedef struct {
    uintptr_t begin, end;
} range;

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects the ranges */
static range *hidden;
static size_t count, capacity;
static p2pi_function agree, encrypt_message, decrypt_message, delete_object;

/* ---- pages */

static int
is_hidden(uintptr_t page, uintptr_t size)
{
    for (size_t i = 0; i < count; i++)
        if (hidden[i].begin < page + size && hidden[i].end > page)
            return 1;
    return 0;
}

/* Several connections can share a page. */
static void
update_pages(range r)
{
    const uintptr_t size = (uintptr_t)sysconf(_SC_PAGESIZE);

    for (uintptr_t page = r.begin / size * size; page < r.end; page += size)
        madvise((void *)page, size, is_hidden(page, size) ? MADV_DONTDUMP : MADV_DODUMP);
}

static void
hide(const uint8_t *key, size_t len)
{
    pthread_mutex_lock(&lock);
    if (p2pi_grow("keys", &hidden, &capacity, count + 1, sizeof *hidden) == P2P_OK) {
        hidden[count++] = (range){ (uintptr_t)key, (uintptr_t)key + len };
        update_pages(hidden[count - 1]);
    }
    pthread_mutex_unlock(&lock);
}

static void
reveal(const void *object, size_t size)
{
    pthread_mutex_lock(&lock);
    for (size_t i = count; i-- > 0;) {
        const range r = hidden[i];

        if (r.begin - (uintptr_t)object < size) {
            hidden[i] = hidden[--count];
            update_pages(r);
        }
    }
    pthread_mutex_unlock(&lock);
}

/* ---- calls of ZeroMQ */

static void
on_delete(void *object, size_t size)
{
    if (object != NULL && size >= OBJECT_LEAST && size <= OBJECT_MOST) {
        explicit_bzero(object, size);
        reveal(object, size);
    }
    ((__typeof__(&on_delete))delete_object)(object, size);
}

static int
on_agree(uint8_t *shared, const uint8_t *public_key, const uint8_t *secret)
{
    int result;

    hide(shared, crypto_box_BEFORENMBYTES);
    hide(secret, SECRET_BYTES);
    result = ((__typeof__(&crypto_box_beforenm))agree)(shared, public_key, secret);
    p2pi_erase_traces(P2PI_PUBLIC_KEY_STACK);
    return result;
}

static int
on_encrypt(uint8_t *out, const uint8_t *in, unsigned long long len, const uint8_t *nonce, const uint8_t *shared)
{
    const int result = ((__typeof__(&crypto_box_easy_afternm))encrypt_message)(out, in, len, nonce, shared);

    p2pi_erase_traces(P2PI_CIPHER_STACK);
    return result;
}

static int
on_decrypt(uint8_t *out, const uint8_t *in, unsigned long long len, const uint8_t *nonce, const uint8_t *shared)
{
    const int result = ((__typeof__(&crypto_box_open_easy_afternm))decrypt_message)(out, in, len, nonce, shared);

    p2pi_erase_traces(P2PI_CIPHER_STACK);
    return result;
}

/* The first name is operator delete(void *, size_t). Without it, pages would stay hidden for ever. */
int
p2pi_zmq_hide_ephemeral(const void *zmq)
{
    return p2pi_import_redirect(zmq, "_ZdlPvm", (p2pi_function)on_delete, &delete_object) &&
           p2pi_import_redirect(zmq, "crypto_box_beforenm", (p2pi_function)on_agree, &agree) &&
           p2pi_import_redirect(zmq, "crypto_box_easy_afternm", (p2pi_function)on_encrypt, &encrypt_message) &&
           p2pi_import_redirect(zmq, "crypto_box_open_easy_afternm", (p2pi_function)on_decrypt, &decrypt_message);
}
