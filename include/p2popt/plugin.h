/*
 * Compressors of a program, and plug-ins. A plug-in is a shared object that registers methods, compressors and
 * aggregators. p2popt-plugins(7) has an example.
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

/* ---- a program's own compressors */

/** The arguments that encode and decode have in common. */
typedef struct {
    size_t size;       /* of this struct in the library */
    const void *param; /* the parsed options */
    p2p_random random; /* random numbers of this message, equal in encode and decode */
    p2p_random shared; /* random numbers that are also equal for the messages of all nodes in this round */
    void *work;        /* dim times work_size bytes, aligned for any type. Their content is lost between calls */
} p2p_compressor_call;

/**
 * A compressor without state. Specs use it by its name, also inside wrappers such as ef14(NAME). It cannot be a part
 * of a pipeline with "+". Several threads may call its functions at the same time.
 */
typedef struct {
    size_t size; /* sizeof(p2p_compressor_vt) */
    p2p_entry entry;
    size_t work_size; /* bytes of work memory for each entry; 0: none */
    /**
     * Check the options, and set *bound to the maximum bytes of a message. `constants` comes without traits and with
     * NaN. Set omega if the compressor is unbiased, and delta if it is contractive: the library adds these two traits.
     * The other permitted traits are P2P_RANDOM, P2P_CORRELATED and P2P_LOSSLESS.
     */
    p2p_status (*open)(const void *param, const p2p_shape *shape, size_t *bound, p2p_compressor_constants *constants);
    /** Write the message of x to buf, which has `bound` bytes. Set *len to its length, from 1. All x_i are finite. */
    p2p_status (*encode)(p2p_compressor_call *call, p2p_view x, uint8_t *buf, size_t *len);
    /**
     * y = C(x), with y = 0 before the call. The 1 to `bound` bytes come from another node, so check their number and
     * each index. A failure by p2p_fail makes the message invalid, and so does an entry of y that is not finite.
     */
    p2p_status (*decode)(p2p_compressor_call *call, const uint8_t *buf, size_t len, p2p_vec y);
} p2p_compressor_vt;

/**
 * Register a compressor of the program, before any node is created. The table is copied. Its texts and options must
 * stay valid. A message counts as 8 nominal bits for each byte, unless `open` sets bits_nominal.
 *
 * @return P2P_OK; P2P_EINVAL: a required member is missing, or the name is taken; P2P_ENOSPC: 32 are registered.
 */
P2P_API p2p_status p2p_compressor_register(const p2p_compressor_vt *table);

/* ---- plug-ins */

/** The entry point of a plug-in. P2P_PLUGIN defines it. This struct never changes. */
typedef struct {
    unsigned abi;             /* P2P_PLUGIN_ABI */
    p2p_status (*load)(void); /* calls p2p_method_register, p2p_compressor_register or p2p_aggregator_register */
    /**
     * Neighbours that use a member of the plug-in compare this text, of at most 32 characters. NULL: they compare the
     * digests of their files, so they need the same build.
     */
    const char *version;
} p2p_plugin;

/** The number of the binary interface. It changes when the library no longer runs programs that were built earlier. */
#define P2P_PLUGIN_ABI 6

/** Define the entry point of a plug-in, once in its sources: P2P_PLUGIN(load, NULL); */
#define P2P_PLUGIN(load, version)                                                                                    \
    extern P2P_API const p2p_plugin p2p_plugin_entry;                                                                \
    const p2p_plugin p2p_plugin_entry = { P2P_PLUGIN_ABI, load, version }

/**
 * Load a plug-in, before any node is created. Its code runs with all rights of the process, and is never unloaded. The
 * library calls this function nowhere. A second file with the same content has no effect.
 *
 * @param path   name of the file. No folders are searched.
 * @param digest set to the SHA-256 of the file, in hexadecimal digits; may be NULL.
 * @return P2P_OK; P2P_EIO: the file cannot be read or loaded; P2P_EINVAL: it has no entry point, or registers nothing;
 *         P2P_ENOTSUP: it was built for another P2P_PLUGIN_ABI; the status of its function `load`.
 */
P2P_API p2p_status p2p_plugin_load(const char *path, p2p_text *digest);

#ifdef __cplusplus
}
#endif
#endif
