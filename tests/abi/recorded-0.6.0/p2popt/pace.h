#ifndef P2POPT_PACE_H
#define P2POPT_PACE_H
#include <p2popt/method.h>
#ifdef __cplusplus
extern "C" {
#endif
P2P_API int p2p_pace(p2p_context *m);
typedef struct {
    int last;
    double size;
    double duration;
} p2p_local_step;
P2P_API p2p_local_step p2p_paced_step(const p2p_context *m);
#ifdef __cplusplus
}
#endif
#endif
