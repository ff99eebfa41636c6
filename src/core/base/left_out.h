/* Support for the stubs NAME_left_out.c, which replace features disabled at configure time. See p2popt-build(7). */
#ifndef P2PI_LEFT_OUT_H
#define P2PI_LEFT_OUT_H

/** The end of a message with P2P_ENOTSUP. Both arguments are string literals. */
#define P2PI_LEFT_OUT(feature, option) "this build of p2popt has no " feature ": configure it with " option

#endif
