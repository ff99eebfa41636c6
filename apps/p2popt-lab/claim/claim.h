/* The claim of a paper and the experiment that tests it. p2popt-claims(7) describes the file format. */
#ifndef CLAIM_H
#define CLAIM_H

#include <p2popt.h>

enum { CLAIM_ITEMS = 12, CLAIM_TERMS = 12, CLAIM_SEEDS = 3, CLAIM_FILE_SIZE = 8192, CLAIM_PATH_SIZE = 4096 };

/** A command line of the tool. */
typedef struct {
    const char *label, *command, *arguments;
    size_t variants; /* values of the grid {a|b} in the arguments; 1 without a grid */
    unsigned line;
} claim_case;

typedef enum { CLAIM_FINAL, CLAIM_WHEN, CLAIM_TAIL } claim_reading;

/** A number in the output of a case. */
typedef struct {
    const char *label, *field;
    claim_reading reading;
    /* CLAIM_WHEN reads the first round in which the field trigger has fallen, or risen, to the limit. */
    const char *trigger;
    int rising;
    double limit;
} claim_measure;

/** An operator and its right operand, which is a number or a measure of a case. */
typedef struct {
    char op;       /* one of + - * / */
    int side;      /* 0: left of the relation; 1: right */
    double number; /* NaN: the operand is a measure */
    size_t of_case, measure;
} claim_term;

/** An inequality that follows from the claim. */
typedef struct {
    const char *text, *relation;
    claim_term terms[CLAIM_TERMS];
    size_t count;
    unsigned line;
} claim_formula;

/** All strings point into text, so a claim must not be copied. */
typedef struct {
    char path[CLAIM_PATH_SIZE], name[64], text[CLAIM_FILE_SIZE];
    const char *paper, *statement;
    const char *reason;          /* why the claim is not reproduced; may be NULL */
    const char *note;            /* limits of the verdict, and former results; may be NULL */
    const char *plot_x, *plot_y; /* fields of run.jsonl; NULL: the plot has bars */
    claim_case cases[CLAIM_ITEMS];
    claim_measure measures[CLAIM_ITEMS];
    claim_formula formulas[CLAIM_ITEMS];
    size_t case_count, measure_count, formula_count;
    size_t best;   /* the measure by which grids are tuned */
    int best_sign; /* 1: its minimum wins; -1: its maximum; 0: not given */
} claim;

#endif
