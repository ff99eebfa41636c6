/*
 * Loads OpenBLAS when it is first needed, and only if it fits. It maps 128 MiB for each thread, also for those that it
 * starts while it is loaded, and retries for ever if a memory limit refuses that (blas_memory_alloc). A program that
 * is linked with it can therefore hang before main.
 *
 * The Fortran routines of LAPACK take all arguments by reference, and the length of each character argument at the
 * end. Routines that are written in C, as some are in OpenBLAS, ignore the lengths.
 */
#ifndef P2PI_OPENBLAS_H
#define P2PI_OPENBLAS_H

#include <p2popt/status.h>

#include <stddef.h>

/* The values of the CBLAS standard. */
enum { P2PI_CBLAS_ROW_MAJOR = 101, P2PI_CBLAS_AS_STORED = 111, P2PI_CBLAS_TRANSPOSED = 112 };

typedef struct {
    void (*dgemm)(int order, int op_a, int op_b, int m, int n, int k, double alpha, const double *a, int lda,
                  const double *b, int ldb, double beta, double *c, int ldc);
    void (*sgemm)(int order, int op_a, int op_b, int m, int n, int k, float alpha, const float *a, int lda,
                  const float *b, int ldb, float beta, float *c, int ldc);
    void (*dgesv)(const int *n, const int *nrhs, double *a, const int *lda, int *ipiv, double *b, const int *ldb,
                  int *info);
    void (*dgetrf)(const int *m, const int *n, double *a, const int *lda, int *ipiv, int *info);
    void (*dgetrs)(const char *trans, const int *n, const int *nrhs, const double *a, const int *lda, const int *ipiv,
                   double *b, const int *ldb, int *info, size_t trans_len);
    void (*dpotrf)(const char *uplo, const int *n, double *a, const int *lda, int *info, size_t uplo_len);
    void (*dpotrs)(const char *uplo, const int *n, const int *nrhs, const double *a, const int *lda, double *b,
                   const int *ldb, int *info, size_t uplo_len);
    void (*dsyev)(const char *jobz, const char *uplo, const int *n, double *a, const int *lda, double *w,
                  double *work, const int *lwork, int *info, size_t jobz_len, size_t uplo_len);
    void (*dsyevd)(const char *jobz, const char *uplo, const int *n, double *a, const int *lda, double *w,
                   double *work, const int *lwork, int *iwork, const int *liwork, int *info, size_t jobz_len,
                   size_t uplo_len);
    void (*dgelqf)(const int *m, const int *n, double *a, const int *lda, double *tau, double *work, const int *lwork,
                   int *info);
    void (*dgesdd)(const char *jobz, const int *m, const int *n, double *a, const int *lda, double *s, double *u,
                   const int *ldu, double *vt, const int *ldvt, double *work, const int *lwork, int *iwork, int *info,
                   size_t jobz_len);
    char *(*get_config)(void);
    char *(*get_corename)(void);
} p2pi_openblas;

/** Returns the routines, or NULL for the rest of the process. Call each of them through P2PI_OPENBLAS_CALL. */
const p2pi_openblas *p2pi_openblas_get(void);
/** Returns P2P_OK if they are available, and otherwise P2P_ENOMEM or P2P_ENOTSUP with the reason. */
p2p_status p2pi_openblas_require(void);

/* Concurrent calls need a buffer each, so under a memory limit they take turns. */
void p2pi_openblas_enter(void);
void p2pi_openblas_leave(void);
#define P2PI_OPENBLAS_CALL(routine, ...)                                                                             \
    (p2pi_openblas_enter(), p2pi_openblas_get()->routine(__VA_ARGS__), p2pi_openblas_leave())

#endif
