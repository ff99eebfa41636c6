#ifndef P2POPT_OPTION_H
#define P2POPT_OPTION_H
#include <math.h>
#include <p2popt/status.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#ifdef __cplusplus
extern "C" {
#endif
enum { P2P_TEXT_MAX = 256 };
typedef struct {
    char s[P2P_TEXT_MAX];
} p2p_text;
typedef enum {
    P2P_OPT_INT,
    P2P_OPT_REAL,
    P2P_OPT_COUNT,
    P2P_OPT_BOOL,
    P2P_OPT_CHOICE,
    P2P_OPT_TEXT,
    P2P_OPT_STEP,
    P2P_OPT_TIME,
    P2P_OPT_SIZE,
    P2P_OPT_RATE
} p2p_option_type;
typedef struct {
    uint64_t count;
    double share;
} p2p_count;
#define P2P_AUTO_INT INT64_MIN
static inline int
p2p_is_auto(double value)
{
    return isnan(value);
}
static inline double
p2p_auto_factor(double value)
{
    uint64_t bits;
    uint32_t low;
    float factor;
    memcpy(&bits, &value, sizeof bits);
    low = (uint32_t)bits;
    memcpy(&factor, &low, sizeof factor);
    return low != 0 ? (double)factor : 1;
}
typedef struct {
    const char *key;
    p2p_option_type type;
    const char *value;
    const char *min, *max;
    const char *help;
    size_t offset;
} p2p_option;
typedef struct {
    const char *name;
    const char *help;
    const char *source;
    const p2p_option *options;
    size_t param_size;
} p2p_component_info;
P2P_API size_t p2p_count_of(p2p_count count, size_t dim);
#ifdef __cplusplus
}
#endif
#endif
