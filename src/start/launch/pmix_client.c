/*
 * An all-gather through PMIx, whose library is loaded at run time so that it remains optional (pmix_client.h).
 *
 * The types and constants below are taken from the PMIx Standard, whose ABI has been stable since version 2.
 */
#include "start/launch/pmix_client.h"

#include "core/base/os/os_process.h"

#include <p2popt/internal/units.h>

#include <dlfcn.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { TYPE_BOOL = 1, TYPE_UINT32 = 14, TYPE_BYTES = 27, SCOPE_GLOBAL = 3, DONE_AT_ONCE = -157 };
#define ALL_RANKS (UINT32_MAX - 1)

/* pmix_value_t. No array of it is passed, so it may be longer than the original. */
typedef struct {
    uint16_t type;
    union {
        bool flag;
        uint32_t number;
        struct {
            const void *at;
            size_t length;
        } bytes;
        uint64_t space[8];
    } data;
} value;

/* pmix_info_t */
typedef struct {
    char key[512];
    uint32_t flags;
    value value;
} info;

static struct {
    int (*init)(p2pi_pmix_process *own, info *infos, size_t count);
    int (*put)(uint8_t scope, const char *key, value *given);
    int (*commit)(void);
    int (*fence)(const p2pi_pmix_process *ranks, size_t rank_count, const info *infos, size_t count,
                 void (*done)(int status, void *user), void *user);
    int (*get)(const p2pi_pmix_process *of, const char *key, const info *infos, size_t count, value **out);
    int (*finalize)(const info *infos, size_t count);
    const char *(*describe)(int status);
} pmix;

/* The state of the fences (barriers) is static, because the callback may run after the caller has timed out. */
static struct {
    pthread_mutex_t lock;
    pthread_cond_t ended;
    unsigned begun, done;
    int status;
} fences = { .lock = PTHREAD_MUTEX_INITIALIZER, .ended = PTHREAD_COND_INITIALIZER };

static bool
load_symbol(void *library, const char *name, void *function)
{
    const void *symbol = dlsym(library, name);

    memcpy(function, &symbol, sizeof symbol);
    return symbol != NULL;
}

static bool
find_exchange(void *library)
{
    return load_symbol(library, "PMIx_Put", &pmix.put) && load_symbol(library, "PMIx_Commit", &pmix.commit) &&
           load_symbol(library, "PMIx_Fence_nb", &pmix.fence) && load_symbol(library, "PMIx_Get", &pmix.get);
}

/* Load libpmix with RTLD_GLOBAL, which its plug-ins need. It is never unloaded, because MPI may use it too. */
static p2p_status
load(void)
{
    void *library = dlopen(P2PI_OS_LIBRARY("libpmix", "2"), RTLD_NOW | RTLD_GLOBAL);
    const bool can_begin = library != NULL && load_symbol(library, "PMIx_Init", &pmix.init);

    if (can_begin && find_exchange(library) && load_symbol(library, "PMIx_Finalize", &pmix.finalize) &&
        load_symbol(library, "PMIx_Error_string", &pmix.describe))
        return P2P_OK;
    return p2p_fail(P2P_ENOTSUP, "%s: install libpmix2, name its folder in LD_LIBRARY_PATH, or use P2POPT_MEET",
                    dlerror());
}

static p2p_status
check(const char *function, int status)
{
    if (status == 0)
        return P2P_OK;
    return p2p_fail(P2P_EIO, "%s failed with %s: expected a running mpirun or srun --mpi=pmix, and its libpmix",
                    function, pmix.describe(status));
}

p2p_status
p2pi_pmix_open(p2pi_pmix *self, double timeout)
{
    p2pi_pmix_process job;
    value *size;

    *self = (p2pi_pmix){ .timeout = timeout };
    P2P_TRY(load());
    P2P_TRY(check("PMIx_Init", pmix.init(&self->own, NULL, 0)));
    job = self->own;
    job.rank = ALL_RANKS;
    P2P_TRY(check("PMIx_Get", pmix.get(&job, "pmix.job.size", NULL, 0, &size)));
    self->nodes = size->type == TYPE_UINT32 ? size->data.number : 0;
    free(size);
    return P2P_OK;
}

void
p2pi_pmix_close(void)
{
    pmix.finalize(NULL, 0);
}

static void
on_fence(int status, void *user)
{
    (void)user;
    pthread_mutex_lock(&fences.lock);
    fences.status = status;
    fences.done++;
    pthread_cond_signal(&fences.ended);
    pthread_mutex_unlock(&fences.lock);
}

/* Not all servers support a timeout, so this function keeps the time itself. */
static p2p_status
fence(const p2pi_pmix *self)
{
    static const info collect = { .key = "pmix.collect", .value = { TYPE_BOOL, { .flag = true } } };
    const struct timespec end = { .tv_sec = time(NULL) + (time_t)self->timeout + 1 };
    int status = pmix.fence(NULL, 0, &collect, 1, on_fence, NULL), is_late = 0;

    if (status != 0)
        return check("PMIx_Fence", status == DONE_AT_ONCE ? 0 : status);
    pthread_mutex_lock(&fences.lock);
    fences.begun++;
    while (fences.done != fences.begun && !is_late)
        is_late = pthread_cond_timedwait(&fences.ended, &fences.lock, &end) != 0;
    status = fences.status;
    pthread_mutex_unlock(&fences.lock);
    if (is_late)
        return p2p_fail(P2P_ETIMEDOUT, "not all of the %zu ranks started within %s: raise connect-timeout",
                        self->nodes, p2p_quantity_format(P2P_TIME, self->timeout).s);
    if (status != 0)
        return p2p_fail(P2P_EIO, "another rank exited during start-up (PMIx: %s): see its error",
                        pmix.describe(status));
    return P2P_OK;
}

static p2p_status
get_bytes(const p2pi_pmix_process *of, const char *key, size_t length, void *out)
{
    value *got;
    p2p_status st = P2P_OK;

    P2P_TRY(check("PMIx_Get", pmix.get(of, key, NULL, 0, &got)));
    if (got->type == TYPE_BYTES && got->data.bytes.length == length)
        memcpy(out, got->data.bytes.at, length);
    else
        st = p2p_fail(P2P_EPROTO,
                      "rank %u sent an invalid peer record: expected the same version of p2popt at all ranks",
                      (unsigned)of->rank);
    if (got->type == TYPE_BYTES)
        free((void *)got->data.bytes.at);
    free(got);
    return st;
}

/* Each all-gather has its own key, because a server may keep the first value of a key. */
p2p_status
p2pi_pmix_gather(void *user, const void *own, size_t length, void *all)
{
    static unsigned gathers;
    const p2pi_pmix *self = user;
    value given = { TYPE_BYTES, { .bytes = { own, length } } };
    p2pi_pmix_process other = self->own;
    char key[32];

    snprintf(key, sizeof key, "p2popt.%u", gathers++);
    P2P_TRY(check("PMIx_Put", pmix.put(SCOPE_GLOBAL, key, &given)));
    P2P_TRY(check("PMIx_Commit", pmix.commit()));
    P2P_TRY(fence(self));
    for (other.rank = 0; other.rank < self->nodes; other.rank++)
        P2P_TRY(get_bytes(&other, key, length, (char *)all + other.rank * length));
    return P2P_OK;
}
