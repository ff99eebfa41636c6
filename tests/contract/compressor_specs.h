/* The compressors that contract tests and fuzzing use: every registered one, and combinations worth trying. */
#ifndef COMPRESSOR_SPECS_H
#define COMPRESSOR_SPECS_H

#include <stddef.h>
#include <stdint.h>

/** Spec i; NULL past the last. Each opens for any shape. Static storage. */
const char *compressor_spec_at(size_t i);

size_t compressor_spec_count(void);

/** Length of the registered name that a spec begins with. */
size_t compressor_spec_name(const char *spec);

/** Whether the compressor `name` is a part of the spec. */
int compressor_spec_has(const char *spec, const char *name);

/** A number for the spec that does not change when the list grows: seeds of the fuzz targets begin with it. */
uint16_t compressor_spec_mark(const char *spec);

#endif
