/* Shows finished runs on the web page, with their curves overlaid. */
#ifndef RUNS_PAGE_H
#define RUNS_PAGE_H

#include "web/web_page.h"

typedef struct {
    const char *const *paths; /* output folders, .jsonl files, or tables of sweep */
    size_t count;
    const char *const *labels; /* one for each curve, as for plot --legend */
    size_t label_count;        /* 0: the paths are the labels */
} run_list;

/**
 * Read the runs, print the URL, and serve the page until Ctrl-C.
 *
 * @param page has taken --web, and is not open.
 * @return P2P_OK; P2P_EINVAL: an input is no run, or the labels do not fit; errors of curve_set_read and
 *         web_page_open.
 */
p2p_status runs_page_serve(web_page *page, run_list runs);

#endif
