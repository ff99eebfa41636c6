/* The validation across sites in the terminal. */
#ifndef VALIDATION_REPORT_H
#define VALIDATION_REPORT_H

#include <p2popt/unstable/all.h>
#include <stdio.h>

/** validation may be NULL. */
void validation_print(const p2p_validation *validation, FILE *out);

#endif
