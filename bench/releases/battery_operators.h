/* The user-defined problems of the battery: families of gradients and monotone operators with a planted solution. */
#ifndef BATTERY_OPERATORS_H
#define BATTERY_OPERATORS_H

#include <stdbool.h>
#include <stddef.h>

enum { ROWS_PER_VARIABLE = 3, ROW_NONZEROS = 6, FACTORS = 5 };

typedef struct {
    double solution, start;
    double weight;           /* from 0.5 to 1.5; varies the curvature */
    double loading[FACTORS]; /* of the common factors that correlate the columns of a linear model */
} variable;

/* A sample of a linear model. Other families use the columns as a random graph on the variables. */
typedef struct {
    size_t column[ROW_NONZEROS];
    double entry[ROW_NONZEROS];
    double factor[FACTORS]; /* their means differ between the nodes, so the data are non-IID */
    double noise;
} sample;

typedef struct instance instance;

typedef struct {
    const char *name;
    /* Writes the operator of one node at x to g, which is zero on entry. */
    void (*evaluate)(const instance *self, size_t rank, const double *x, double *g);
    double (*response)(double); /* a linear model's loss derivative, or the damping of a saddle-point problem */
    double (*start)(size_t k);  /* if set, the initial point of a problem whose solution is all ones */
    bool is_text;               /* the rows are word counts that follow Zipf's law, without common factors */
    bool is_vi;
} family;

struct instance {
    const family *family;
    size_t dim, nodes;
    variable *variables;
    sample *samples; /* ROWS_PER_VARIABLE * dim */
};

/** Returns NULL if no family has this name. */
const family *family_named(const char *name);

#endif
