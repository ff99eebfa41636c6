/*
 * Assertions of internal invariants. Input from a user, a file or a peer must never make one fail.
 *
 * All executables share the same object files, so the effect of a failed assertion is chosen at link time. Tests and
 * sanitizer builds link assertion_aborts.c, whereas the installed library links assertion_ignored.c and continues.
 */
#ifndef P2PI_ASSERTION_H
#define P2PI_ASSERTION_H

/** The condition is always evaluated. It must be cheap, and must have no side effect. */
#define P2PI_ASSERT(condition) ((condition) ? (void)0 : p2pi_assertion_failed(__FILE__, __LINE__, #condition))

#ifdef __clang_analyzer__
__attribute__((analyzer_noreturn))
#endif
__attribute__((cold)) void
p2pi_assertion_failed(const char *file, int line, const char *condition);

#endif
