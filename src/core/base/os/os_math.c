/* A thread-safe lgamma, which POSIX does not provide (os_math.h). */
#include "config.h"

#include "core/base/os/os_math.h"

#include <math.h>
#include <pthread.h>

/* lgamma writes the global variable signgam. */
double
p2pi_os_log_gamma(double x)
{
#ifdef HAVE_LGAMMA_R
    int sign;

    return lgamma_r(x, &sign);
#else
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    double value;

    pthread_mutex_lock(&lock);
    value = lgamma(x);
    pthread_mutex_unlock(&lock);
    return value;
#endif
}
