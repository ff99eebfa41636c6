/* With --json, a command prints exactly one JSON value, however it ends. */
#ifndef JSON_OUTPUT_H
#define JSON_OUTPUT_H

#include "common/json_number.h"

/**
 * While `promised` is true, a process that exits without calling json_print prints an object with "end": "failed" and
 * "error".
 */
void json_promise(bool promised);
/** Keep the first error message for the member "error". */
void json_note_error(const char *message);
/** Print the result on standard output with the flags of json_dumpf, and release it. */
void json_print(json_t *result, size_t flags);
/**
 * Print the object required by json_promise from a signal handler that calls _exit. Returns false if the object
 * cannot be written.
 */
bool json_print_stopped(bool succeeds);
/** Returns true if json_print got NULL instead of a result. */
bool json_is_lost(void);

#endif
