/* Run-time detection of the instruction sets that the SIMD kernels require. */
#ifndef P2PI_PROCESSOR_H
#define P2PI_PROCESSOR_H

static inline bool
p2pi_runs_everywhere(void)
{
    return true;
}

#ifdef __x86_64__
static inline bool
p2pi_has_avx2(void)
{
    return __builtin_cpu_supports("avx2");
}

static inline bool
p2pi_has_avx512(void)
{
    return __builtin_cpu_supports("avx512f");
}
#endif

#endif
