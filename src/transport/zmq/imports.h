/* Redirects the calls of one shared library to a function that it imports. The rest of the program is not affected. */
#ifndef P2PI_IMPORTS_H
#define P2PI_IMPORTS_H

typedef void (*p2pi_function)(void);

/**
 * Replace an entry of the global offset table of a library, for the life of the process.
 *
 * @param inside   any address within the library.
 * @param original set to the function that the library has called so far, before the replacement can run.
 * @return 0 if the library does not import the name, if it is linked statically, or if its table cannot be changed.
 */
int p2pi_import_redirect(const void *inside, const char *name, p2pi_function replacement, p2pi_function *original);

#endif
