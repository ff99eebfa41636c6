/* Reads a number as a spreadsheet displays it, such as -1.234,5, 45%, ($7,125.89) or 6'250 kg. */
#ifndef P2PI_SPELLED_NUMBER_H
#define P2PI_SPELLED_NUMBER_H

enum { P2PI_UNIT = 24 };

typedef struct {
    double value;         /* with a doubtful mark as the decimal mark. A unit does not change it, so 45% is 45 */
    double grouped;       /* with a doubtful mark as the group mark */
    char decimal;         /* the decimal mark that the spelling implies, as 1,5 and 1.000.000 do; 0: none */
    char doubtful;        /* the mark in 1,500 or 1.500, which has two readings; 0: none */
    char unit[P2PI_UNIT]; /* a currency, a percent sign or a unit; "": none */
    bool is_money;
} p2pi_spelled_number;

/** Returns false unless the whole text is a finite number. */
bool p2pi_spelled_number_read(const char *text, p2pi_spelled_number *out);

/**
 * Returns true if numbers with these units may be on the same scale. A number without a unit can be an amount of any
 * kind, but 12% may stand for either 12 or 0.12.
 */
bool p2pi_units_agree(const char *a, const char *b);

#endif
