/* The first records of a sheet, split at the delimiter that fits them best. */
#ifndef P2PI_SHEET_HEAD_H
#define P2PI_SHEET_HEAD_H

#include "core/base/delimited/sheet.h"

/**
 * Set the delimiters, `head` and `head_count`. The head still includes any titles.
 *
 * @param usual set to the most frequent number of fields.
 */
p2p_status p2pi_sheet_read_head(p2pi_sheet *self, size_t *usual);

/** Returns true for a line that begins with "# ". Without the blank, it may be a cell such as #1 or #N/A. */
static inline bool
p2pi_line_is_comment(const char *line)
{
    return line[0] == '#' && (line[1] == ' ' || line[1] == '\0');
}

/** Returns the number of texts up to the last one that is not blank. */
static inline size_t
p2pi_texts_extent(const char *const *texts, size_t count)
{
    while (count > 0 && *p2pi_skip_spaces(texts[count - 1]) == '\0')
        count--;
    return count;
}

/** Returns the position of the only text that is not blank, or `count` if there are several. */
static inline size_t
p2pi_texts_only(const char *const *texts, size_t count)
{
    const size_t extent = p2pi_texts_extent(texts, count);

    return extent > 0 && count > 1 && p2pi_texts_extent(texts, extent - 1) == 0 ? extent - 1 : count;
}

#endif
