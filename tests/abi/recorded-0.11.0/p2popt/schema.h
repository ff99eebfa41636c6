#ifndef P2POPT_SCHEMA_H
#define P2POPT_SCHEMA_H
#include <stddef.h>
#ifdef __cplusplus
extern "C" {
#endif
typedef struct {
    const char *name;
    size_t level_count;
    const char *const *levels;
    double mean;
    double offset, scale;
} p2p_column;
typedef enum { P2P_SCALE_NONE, P2P_SCALE_STANDARD, P2P_SCALE_RANGE } p2p_scale;
typedef enum { P2P_MISSING_ERROR, P2P_MISSING_MEAN, P2P_MISSING_DROP } p2p_missing;
typedef struct {
    size_t size;
    size_t features;
    size_t column_count;
    const p2p_column *columns;
    p2p_column label;
    size_t class_count;
    const double *classes;
    p2p_scale scale;
    p2p_missing missing;
    size_t site_count;
    const size_t *site_rows;
    const char *const *site_names;
} p2p_schema;
#ifdef __cplusplus
}
#endif
#endif
