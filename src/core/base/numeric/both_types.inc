/* Includes the file KERNELS once for each element type, with REAL, TYPE, ABS(x) and FN(name). */
#define REAL float
#define TYPE P2P_F32
#define ABS(x) fabsf(x)
#define FN(name) name##_f32
#include KERNELS
#undef REAL
#undef TYPE
#undef ABS
#undef FN
#define REAL double
#define TYPE P2P_F64
#define ABS(x) fabs(x)
#define FN(name) name##_f64
#include KERNELS
