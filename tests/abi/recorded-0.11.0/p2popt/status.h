#ifndef P2POPT_STATUS_H
#define P2POPT_STATUS_H
#include <stddef.h>
#if defined(__GNUC__)
#define P2P_API __attribute__((visibility("default")))
#define P2P_PRINTF(fmt, args) __attribute__((format(printf, fmt, args)))
#else
#define P2P_API
#define P2P_PRINTF(fmt, args)
#endif
#ifdef __cplusplus
extern "C" {
#endif
#define P2P_STATUS_MAP(X)                                                                                            \
    X(P2P_OK, 0, "success")                                                                                          \
    X(P2P_ENOMEM, -1, "out of memory")                                                                               \
    X(P2P_EINVAL, -2, "an argument is outside its documented domain")                                                \
    X(P2P_EPROTO, -3, "a peer sent bytes that do not decode")                                                        \
    X(P2P_ENOSPC, -4, "a buffer is too small")                                                                       \
    X(P2P_EIO, -5, "a file or a system call failed")                                                                 \
    X(P2P_EPARSE, -6, "a text does not follow its grammar")                                                          \
    X(P2P_ENOTSUP, -7, "a combination that is not supported")                                                        \
    X(P2P_EREFUSED, -8, "a peer refused this node, or was refused")                                                  \
    X(P2P_ETIMEDOUT, -9, "a deadline has passed")                                                                    \
    X(P2P_EDIVERGED, -10, "the iterates grew beyond any bound")                                                      \
    X(P2P_EUSER, -11, "a user callback failed")                                                                      \
    X(P2P_EAGAIN, -12, "the result is not ready yet; call again")                                                    \
    X(P2P_ECANCELED, -13, "the application cancelled the call")                                                      \
    X(P2P_ENONFINITE, -14, "a submitted vector is not finite")
typedef enum {
#define P2P_STATUS_ENUM(name, number, text) name = number,
    P2P_STATUS_MAP(P2P_STATUS_ENUM)
#undef P2P_STATUS_ENUM
} p2p_status;
P2P_API const char *p2p_status_text(p2p_status status);
P2P_API const char *p2p_last_error(void);
P2P_API p2p_status p2p_fail(p2p_status status, const char *format, ...) P2P_PRINTF(2, 3);
#define P2P_TRY(call)                                                                                                \
    do {                                                                                                             \
        const p2p_status p2p_tried_ = (call);                                                                        \
        if (p2p_tried_ != P2P_OK)                                                                                    \
            return p2p_tried_;                                                                                       \
    } while (0)
typedef enum { P2P_LOG_ERROR, P2P_LOG_WARNING, P2P_LOG_NOTICE, P2P_LOG_DEBUG } p2p_log_level;
typedef void p2p_log_fn(void *user, p2p_log_level level, size_t rank, const char *line);
#ifdef __cplusplus
}
#endif
#endif
