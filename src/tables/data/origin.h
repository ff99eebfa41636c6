/* Resolves a data spec ("PATH", "csv:label=last:PATH" or "sample:NAME") to a file, a format and its options. */
#ifndef P2PI_ORIGIN_H
#define P2PI_ORIGIN_H

#include "tables/data/formats/data_format.h"

typedef struct {
    const p2pi_format *format;
    p2pi_span options; /* in the text */
    p2pi_input input;
    bool is_sample;
    int copy; /* descriptor of the copy of a pipe; -1: none */
} p2pi_origin;

/** Parse the text. P2P_EINVAL, P2P_EPARSE; P2P_EIO: the name has no known suffix, and no such file exists. */
p2p_status p2pi_origin_find(p2pi_origin *out, const char *text);

/** Returns true for a tabular file other than a bundled sample. */
static inline bool
p2pi_origin_is_user_table(const p2pi_origin *o)
{
    return o->format->open != NULL && !o->is_sample;
}

/** For a site with its own file: replace the data option site=auto by its name. */
void p2pi_origin_name_site(p2pi_origin *o, const char *name);

/** Complete the input. A pipe is copied into memory. Close the origin afterwards, also after P2P_EIO. */
p2p_status p2pi_origin_open(p2pi_origin *o);
/** Copy a regular file into memory too, so that later passes do not see its changes. P2P_EIO. */
p2p_status p2pi_origin_keep(p2pi_origin *o);
void p2pi_origin_close(p2pi_origin *o);

#endif
