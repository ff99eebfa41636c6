#ifndef P2POPT_LAYER_H
#define P2POPT_LAYER_H
#include <stddef.h>
typedef enum {
    P2P_MINIMISATION,
    P2P_VARIATIONAL_INEQUALITY
} p2p_problem_kind;
typedef struct {
    const char *name;
    size_t rows, cols, offset;
    unsigned flags;
} p2p_layer;
enum {
    P2P_LAYER_DECAY = 1,
    P2P_LAYER_MAXIMISE = 2,
    P2P_LAYER_F16 = 4,
    P2P_LAYER_BF16 = 8
};
#endif
