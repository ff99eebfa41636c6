/* Parses and expands text that contains parameter grids, such as "dgd:step={0.1|0.3},mixed={yes|no}". */
#ifndef P2PI_GRID_TEXT_H
#define P2PI_GRID_TEXT_H

#include <p2popt/status.h>
#include <stddef.h>

enum { P2PI_GRIDS = 8, P2PI_GRID_VALUES = 32 };

typedef struct {
    const char *words; /* the text after the brace */
    size_t count;
    bool numeric;                    /* all words are positive numbers */
    double values[P2PI_GRID_VALUES]; /* these numbers, or else the indices of the words */
} p2pi_grid_axis;

typedef struct {
    const char *text;
    p2pi_grid_axis grids[P2PI_GRIDS];
    size_t count;
} p2pi_grid_text;

/** One value for each grid of a text. The other entries are 0. */
typedef struct {
    double of[P2PI_GRIDS];
} p2pi_setting;

/** Find the grids. The result points into the text. P2P_EPARSE. */
p2p_status p2pi_grid_text_parse(p2pi_grid_text *out, const char *text);

/** Returns the text with the values in the place of its grids. The caller frees it. NULL: no memory. */
char *p2pi_grid_text_fill(const p2pi_grid_text *self, const p2pi_setting *setting);
/** Returns only the values, separated by blanks. The caller frees them. NULL: no memory. */
char *p2pi_grid_text_values(const p2pi_grid_text *self, const p2pi_setting *setting);
/** Append the values with their names, such as "step=auto*3 k=5%", to a text of `capacity` bytes. */
void p2pi_grid_text_describe(const p2pi_grid_text *self, const p2pi_setting *setting, char *out, size_t capacity);

/** Returns true if the text lists each value of the setting. */
bool p2pi_grid_text_lists(const p2pi_grid_text *self, const p2pi_setting *setting);

#endif
