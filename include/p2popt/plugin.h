/*
 * Plug-ins. A plug-in is a shared object that registers methods, compressors or aggregators;
 * see p2popt-plugins(7) for an example.
 */
#ifndef P2POPT_PLUGIN_H
#define P2POPT_PLUGIN_H

#include <p2popt/option.h>
#include <p2popt/status.h>
#include <p2popt/vector.h>

#ifdef __cplusplus
extern "C" {
#endif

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
#define P2P_PLUGIN_ABI 7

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
