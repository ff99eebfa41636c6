#ifndef P2POPT_OWN_OPTIMISER_H
#define P2POPT_OWN_OPTIMISER_H
#include <p2popt/vector.h>
#include <stddef.h>
#ifdef __cplusplus
extern "C" {
#endif
typedef struct {
    size_t size;
    p2p_vec dual;
    double *rates;
    p2p_vec squares;
    int *uses_squares;
} p2p_optimiser;
#ifdef __cplusplus
}
#endif
#endif
