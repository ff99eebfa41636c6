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
typedef struct {
    size_t size;
    const void *param;
    p2p_random random;
    p2p_random shared;
    void *work;
} p2p_compressor_call;
typedef struct {
    size_t size;
    p2p_entry entry;
    size_t work_size;
    p2p_status (*open)(const void *param, const p2p_shape *shape, size_t *bound, p2p_compressor_constants *constants);
    p2p_status (*encode)(p2p_compressor_call *call, p2p_view x, uint8_t *buf, size_t *len);
    p2p_status (*decode)(p2p_compressor_call *call, const uint8_t *buf, size_t len, p2p_vec y);
} p2p_compressor_vt;
P2P_API p2p_status p2p_compressor_register(const p2p_compressor_vt *table);
typedef struct {
    unsigned abi;
    p2p_status (*load)(void);
    const char *version;
} p2p_plugin;
#define P2P_PLUGIN_ABI 6
#define P2P_PLUGIN(load, version)                                                                                    \
    extern P2P_API const p2p_plugin p2p_plugin_entry;                                                                \
    const p2p_plugin p2p_plugin_entry = { P2P_PLUGIN_ABI, load, version }
P2P_API p2p_status p2p_plugin_load(const char *path, p2p_text *digest);
#ifdef __cplusplus
}
#endif
#endif
