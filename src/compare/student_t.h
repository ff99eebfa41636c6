/* Student's t distribution, for the paired test of a comparison over several seeds. */
#ifndef P2PI_STUDENT_T_H
#define P2PI_STUDENT_T_H

/** P(|T| > |t|), with a small relative error also far in the tail. */
double p2pi_two_sided_p(double t, double degrees);

#endif
