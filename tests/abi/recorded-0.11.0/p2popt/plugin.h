#ifndef P2POPT_PLUGIN_H
#define P2POPT_PLUGIN_H
#include <p2popt/option.h>
#include <p2popt/status.h>
#include <p2popt/vector.h>
#ifdef __cplusplus
extern "C" {
#endif
typedef struct {
    unsigned abi;
    p2p_status (*load)(void);
    const char *version;
} p2p_plugin;
#define P2P_PLUGIN_ABI 7
#define P2P_PLUGIN(load, version)                                                                                    \
    extern P2P_API const p2p_plugin p2p_plugin_entry;                                                                \
    const p2p_plugin p2p_plugin_entry = { P2P_PLUGIN_ABI, load, version }
P2P_API p2p_status p2p_plugin_load(const char *path, p2p_text *digest);
#ifdef __cplusplus
}
#endif
#endif
