/*
 * Function multiversioning: a kernel is compiled for several instruction sets, and the best version is selected at
 * load time. All versions must give identical results. This holds because elementwise loops round identically at any
 * vector width, sums use core/base/numeric/sum.h, and the library is compiled without contraction of a * b + c
 * (configure.ac).
 */
#ifndef P2PI_CLONES_H
#define P2PI_CLONES_H

#include "config.h"

/**
 * Before the definition of a static function. Its file belongs to libkernels.la (-O3), its name must be unique in the
 * library: clang makes a global resolver of it, and only this file can call it.
 */
#ifdef HAVE_TARGET_CLONES
#define P2PI_CLONES __attribute__((target_clones("default", "avx2", "arch=x86-64-v4")))
#else
#define P2PI_CLONES
#endif

/** Four doubles at any address. gcc would keep a longer vector on the stack, if the processor has only AVX2. */
typedef double p2pi_quad __attribute__((vector_size(4 * sizeof(double)), aligned(8), may_alias));

/** Before a loop whose iterations are independent: its pointers are equal or do not overlap. */
#ifdef __clang__
#define P2PI_INDEPENDENT _Pragma("clang loop vectorize(assume_safety)")
#else
#define P2PI_INDEPENDENT _Pragma("GCC ivdep")
#endif

#endif
