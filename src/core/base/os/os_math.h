/* Mathematical functions beyond POSIX. */
#ifndef P2PI_OS_MATH_H
#define P2PI_OS_MATH_H

/** As lgamma, but safe in threads. */
double p2pi_os_log_gamma(double x);

#endif
