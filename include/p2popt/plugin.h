/*
 * Custom compressors and plug-ins. A plug-in is a shared object that registers methods, compressors or aggregators;
 * see p2popt-plugins(7) for an example.
 */
#ifndef P2POPT_PLUGIN_H
#define P2POPT_PLUGIN_H

#include <p2popt/compressor.h>
#include <p2popt/option.h>
#include <p2popt/random.h>
#include <p2popt/status.h>
#include <p2popt/vector.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* ---- custom compressors */

/** The context passed to a custom compressor's `encode` and `decode` callbacks. */
typedef struct {
    size_t size;       /* the library's size of this struct */
    const void *param; /* the parsed options */
    p2p_random random; /* this message's random stream, which is the same in `encode` and `decode` */
    p2p_random shared; /* a random stream that is also the same for all senders in this round */
    void *work;        /* dim * work_size bytes, aligned for any type and not preserved between calls */
} p2p_compressor_call;

/**
 * The definition of a stateless custom compressor. Once registered, it can be selected by name, including inside
 * wrappers such as ef14(NAME), but cannot be chained with "+". Its callbacks may run on several threads at once.
 */
typedef struct {
    size_t size;      /* sizeof(p2p_compressor_vt) */
    p2p_entry entry;  /* name, help text and options */
    size_t work_size; /* bytes of workspace per vector entry, or 0 */
    /**
     * Validate the options and set *bound to the maximum message length in bytes. On entry, `constants` has no traits
     * and all its numbers are NaN. Set `omega` if the compressor is unbiased and `delta` if it is contractive, and
     * the library adds the corresponding traits. You may also set P2P_RANDOM, P2P_CORRELATED and P2P_LOSSLESS.
     */
    p2p_status (*open)(const void *param, const p2p_shape *shape, size_t *bound, p2p_compressor_constants *constants);
    /** Encode x, whose entries are finite, into the `bound` bytes at buf. Set *len to the length used, at least 1. */
    p2p_status (*encode)(p2p_compressor_call *call, p2p_view x, uint8_t *buf, size_t *len);
    /**
     * Decode a message of 1 to `bound` bytes into y, which is zero on entry. The bytes come from another node, so
     * validate the length and every index. The message is rejected if you return an error with p2p_fail, or if y has
     * a non-finite entry.
     */
    p2p_status (*decode)(p2p_compressor_call *call, const uint8_t *buf, size_t len, p2p_vec y);
} p2p_compressor_vt;

/**
 * Register a custom compressor. Call this before creating any node. The struct is copied, but the strings and options
 * that it points to must remain valid. A message's nominal size is 8 bits per byte unless `open` sets `bits_nominal`.
 *
 * @return P2P_OK; P2P_EINVAL if a required member is missing or the name is taken; P2P_ENOSPC if 32 custom
 *     compressors are already registered.
 */
P2P_API p2p_status p2p_compressor_register(const p2p_compressor_vt *table);

/* ---- plug-ins */

/** The entry point of a plug-in, as defined by P2P_PLUGIN. This struct never changes. */
typedef struct {
    unsigned abi;             /* P2P_PLUGIN_ABI */
    p2p_status (*load)(void); /* calls p2p_method_register, p2p_compressor_register or p2p_aggregator_register */
    /**
     * A version string of at most 32 characters, which must match between neighbours that use the plug-in. If it is
     * NULL, they compare the SHA-256 hashes of their files instead, and therefore need identical builds.
     */
    const char *version;
} p2p_plugin;

/** The ABI version, which changes only if the library can no longer run previously compiled code. */
#define P2P_PLUGIN_ABI 6

/** Define a plug-in's entry point. Use it exactly once, at file scope, as in P2P_PLUGIN(load, NULL); */
#define P2P_PLUGIN(load, version)                                                                                    \
    extern P2P_API const p2p_plugin p2p_plugin_entry;                                                                \
    const p2p_plugin p2p_plugin_entry = { P2P_PLUGIN_ABI, load, version }

/**
 * Load a plug-in. Call this before creating any node. The plug-in runs with all the privileges of the process and is
 * never unloaded. The library never loads one on its own initiative. Loading a second file with identical contents
 * has no effect.
 *
 * @param path the shared object. No search path is used.
 * @param digest receives the file's SHA-256 hash in hexadecimal, unless it is NULL.
 * @return P2P_OK; P2P_EIO if the file cannot be read or loaded; P2P_EINVAL if it has no entry point or registers
 *     nothing; P2P_ENOTSUP if it was built for a different P2P_PLUGIN_ABI; or the error of its `load` function.
 */
P2P_API p2p_status p2p_plugin_load(const char *path, p2p_text *digest);

#ifdef __cplusplus
}
#endif
#endif
