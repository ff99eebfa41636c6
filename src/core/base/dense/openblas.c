/* Loads OpenBLAS at run time. See openblas.h, and tests/swarm/memory_limits.sh. */
#include "config.h"

#include "core/base/dense/openblas.h"

#include "core/base/dense/dense.h"
#include "core/base/os/os_memory.h"
#include "core/base/os/os_process.h"

#include <dlfcn.h>
#include <p2popt/internal/units.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LIBRARY P2PI_OS_LIBRARY("libopenblas", "0")
#define THREADS "OPENBLAS_NUM_THREADS"

/* The buffer of a thread, with room for its stack. The code needs less than one more. */
static const size_t BUFFER = (size_t)144 << 20;

static pthread_once_t once = PTHREAD_ONCE_INIT;
static pthread_mutex_t turn = PTHREAD_MUTEX_INITIALIZER;
static struct {
    p2pi_openblas routines;
    size_t lacks; /* the bytes that did not fit; 0: they did */
    bool is_available, takes_turns;
} loaded;

/* The buffers are mapped one by one, as by OpenBLAS, because the kernel may refuse a single mapping of their sum. */
static bool
has_room(size_t buffers)
{
    void **trials = calloc(buffers, sizeof *trials);
    size_t count = 0;

    while (trials != NULL && count < buffers && (trials[count] = p2pi_os_map_zeros(BUFFER)) != NULL)
        count++;
    for (size_t i = 0; i < count; i++)
        p2pi_os_unmap(trials[i], BUFFER);
    free(trials);
    return count == buffers;
}

static int
requested_threads(void)
{
    const char *text = getenv(THREADS);

    return text != NULL ? (int)strtol(text, NULL, 10) : 0;
}

/* `out` points to a function pointer, to which C cannot convert the result of dlsym. */
static bool
find(void *library, const char *name, void *out)
{
    void *function = dlsym(library, name);

    memcpy(out, &function, sizeof function);
    return function != NULL;
}

static bool
set_threads(void *library, int threads)
{
    void (*set)(int);

    if (find(library, "openblas_set_num_threads", &set) && threads > 0)
        set(threads);
    return set != NULL;
}

/* OpenBLAS includes LAPACK unless it was built with NO_LAPACK. */
static bool
find_routines(void *blas, p2pi_openblas *r)
{
    void *lapack = dlsym(blas, "dsyevd_") != NULL ? blas : dlopen(P2PI_OS_LIBRARY("liblapack", "3"), RTLD_NOW);
    const struct {
        void *library;
        const char *name;
        void *out;
    } all[] = { { blas, "cblas_dgemm", &r->dgemm },
                { blas, "cblas_sgemm", &r->sgemm },
                { blas, "openblas_get_config", &r->get_config },
                { blas, "openblas_get_corename", &r->get_corename },
                { lapack, "dgesv_", &r->dgesv },
                { lapack, "dgetrf_", &r->dgetrf },
                { lapack, "dgetrs_", &r->dgetrs },
                { lapack, "dpotrf_", &r->dpotrf },
                { lapack, "dpotrs_", &r->dpotrs },
                { lapack, "dsyev_", &r->dsyev },
                { lapack, "dsyevd_", &r->dsyevd },
                { lapack, "dgelqf_", &r->dgelqf },
                { lapack, "dgesdd_", &r->dgesdd } };
    bool has_all = true;

    for (size_t i = 0; i < sizeof all / sizeof *all; i++)
        has_all &= find(all[i].library, all[i].name, all[i].out);
    return has_all;
}

/*
 * A program, or the library of a wheel, may be linked with OpenBLAS already. Otherwise the variable is applied
 * explicitly, because a build with OpenMP ignores it.
 */
static bool
open_library(void)
{
    void *library = RTLD_DEFAULT;

    if (!set_threads(library, 0) &&
        ((library = dlopen(LIBRARY, RTLD_NOW)) == NULL || !set_threads(library, requested_threads())))
        return false;
    return find_routines(library, &loaded.routines);
}

/* A first factorisation maps the caller's buffer, which then stays, before the problem can take its place. */
static void
load(void)
{
    const long processors = sysconf(_SC_NPROCESSORS_CONF), requested = requested_threads();
    const size_t buffers = 1 + (size_t)(requested > 0 && requested < processors ? requested : processors);
    double one = 1;
    int info;

    loaded.takes_turns = p2pi_os_memory_is_limited();
    loaded.lacks = has_room(buffers) ? 0 : buffers * BUFFER;
    loaded.is_available = loaded.lacks == 0 && open_library();
    if (loaded.is_available)
        loaded.routines.dpotrf("L", &(int){ 1 }, &one, &(int){ 1 }, &info, 1);
}

const p2pi_openblas *
p2pi_openblas_get(void)
{
    pthread_once(&once, load);
    return loaded.is_available ? &loaded.routines : NULL;
}

p2p_status
p2pi_openblas_require(void)
{
    if (p2pi_openblas_get() != NULL)
        return P2P_OK;
    if (loaded.lacks > 0)
        return p2p_fail(P2P_ENOMEM, "no memory for LAPACK: OpenBLAS needs %s more; raise the limit of the process",
                        p2p_quantity_format(P2P_SIZE, (double)loaded.lacks).s);
    return p2p_fail(P2P_ENOTSUP, "this needs LAPACK, but " LIBRARY " cannot be loaded: install OpenBLAS");
}

void
p2pi_openblas_enter(void)
{
    if (p2pi_openblas_get() != NULL && loaded.takes_turns)
        pthread_mutex_lock(&turn);
}

void
p2pi_openblas_leave(void)
{
    if (loaded.takes_turns)
        pthread_mutex_unlock(&turn);
}

void
p2pi_dense_use_one_thread(void)
{
    setenv(THREADS, "1", 1);
    set_threads(RTLD_DEFAULT, 1);
}
