/* Numeric columns that accompany the label instead of being features: weights, offsets, exposures and trials. */
#ifndef P2PI_AUXILIARY_COLUMNS_H
#define P2PI_AUXILIARY_COLUMNS_H

#include "tables/data/formats/data_format.h"

/** An exposure is a second way to give an offset, so there is one more option than there are numbers in a row. */
enum { P2PI_EXPOSURES = P2PI_AUXILIARIES, P2PI_AUXILIARY_OPTIONS };

/** Returns the number of a row that an option fills. */
static inline size_t
p2pi_auxiliary_kind(size_t option)
{
    return option == P2PI_EXPOSURES ? P2PI_OFFSETS : option;
}

/** Returns the name of the data option, such as "weight". */
const char *p2pi_auxiliary_key(size_t option);
/** Returns the value of that option; "": there is no such column. */
const char *p2pi_auxiliary_column(const p2pi_table_param *param, size_t option);

/** Check a value, and add it to the numbers of its row, which begin at 0. P2P_EPARSE says what is expected. */
p2p_status p2pi_auxiliary_take(size_t option, double value, double label, double numbers[P2PI_AUXILIARIES]);

/** Returns a hash of these options and of `reference`, which must be equal at all sites. 0: none is given. */
uint32_t p2pi_auxiliary_digest(const p2pi_table_param *param);

#endif
