/* Settles one number format for each column of a sheet, and applies it. */
#ifndef P2PI_NUMBER_FORMATS_H
#define P2PI_NUMBER_FORMATS_H

#include "core/base/delimited/sheet.h"

/** Settle the formats by the head. P2P_ENOMEM. */
p2p_status p2pi_formats_begin(p2pi_sheet *self);
/** Read the whole file, unless that was done before, to settle the remaining formats and find `last_row`. */
p2p_status p2pi_formats_survey(p2pi_sheet *self);

/** Convert the cells of a row, with NaN for those that are no numbers. This may survey the file. */
p2p_status p2pi_formats_apply(p2pi_sheet *self, const char *const *texts, double *numbers);

#endif
