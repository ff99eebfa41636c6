/* A claim made by a paper, and the experiment that tests it. p2popt-claims(7) describes the file format. */
#ifndef CLAIM_H
#define CLAIM_H

#include "trial/contest.h"

enum { CLAIM_ITEMS = CONTESTANTS_MAX, CLAIM_TERMS = 12, CLAIM_FILE_SIZE = 8192, CLAIM_PATH_SIZE = 4096 };

/** The index of no case or measure. */
#define CLAIM_NONE SIZE_MAX

typedef enum {
    CLAIM_REPRODUCED,
    CLAIM_NOT_REPRODUCED,
    CLAIM_UNDECIDED,
    CLAIM_MODELLED,
    CLAIM_NO_VERDICT
} claim_verdict;

/** A command line of the tool: a method, a competitor, or a control without communication. */
typedef struct {
    char label[80];
    const char *command, *arguments;
    size_t replaces; /* the case in whose place a control is tested. CLAIM_NONE: this is no control */
    size_t goal;     /* the measure by which it is tuned, or CLAIM_NONE */
    bool maximise;
    unsigned line;
    contest_minimum minimum;
} claim_case;

typedef struct {
    const char *label;
    trial_measure of_trial;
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
    size_t part; /* the statement of a compound claim that it tests, or CLAIM_NONE */
    unsigned line;
} claim_formula;

/** All strings point into text, so a claim must not be copied. */
typedef struct {
    char path[CLAIM_PATH_SIZE], name[64], text[CLAIM_FILE_SIZE];
    const char *paper, *statement;
    claim_verdict recorded;      /* the verdict of the full experiment */
    const char *modelled;        /* the assumptions of a result that is not measured; may be NULL */
    const char *reason;          /* why the claim is not reproduced or undecided; may be NULL */
    const char *note;            /* limits of the verdict, and former results; may be NULL */
    const char *plot_x, *plot_y; /* fields of run.jsonl; NULL: the plot has bars */
    claim_case cases[CLAIM_ITEMS];
    claim_measure measures[CLAIM_ITEMS];
    claim_formula formulas[CLAIM_ITEMS];
    const char *parts[CLAIM_ITEMS]; /* the statements of a compound claim */
    size_t case_count, measure_count, formula_count, part_count;
    size_t tuning_seeds; /* 0: the default of a comparison */
} claim;

#endif
