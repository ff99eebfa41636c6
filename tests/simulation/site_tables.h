/* Tables of sites, and a solver for their pooled rows that shares no code with the library. */
#ifndef SITE_TABLES_H
#define SITE_TABLES_H

#include <p2popt/random.h>
#include <p2popt/status.h>

enum { FEATURES = 3, ROWS_MAX = 400 };

/** The problem of all scenarios. f is the mean of (a'x - y)^2 / 2 over the rows, plus TABLE_LAMBDA |x|^2 / 2. */
#define TABLE_LAMBDA 0.5
#define TABLE_PROBLEM "ridge:lambda=0.5,intercept=no,weights=samples"

typedef struct {
    size_t rows;
    double a[ROWS_MAX][FEATURES], y[ROWS_MAX];
} site_table;

/** The names of the features in a file. The label is called y. */
extern const char *const feature_names[FEATURES];

/** Draw a table with 10 to ROWS_MAX rows. Each table has its own distribution. */
void table_draw(site_table *self, p2p_random *random);
/** Change the labels of some rows, or remove the last rows, as a site does when it corrects its data. */
void table_edit(site_table *self, p2p_random *random);
/** Write a CSV file. P2P_EIO. */
p2p_status table_write(const site_table *self, const char *path);

/** f(x) on the rows of `count` tables. */
double tables_value(const site_table *const *tables, size_t count, const double *x);
/** The minimum of this f, from the normal equations. */
double tables_minimum(const site_table *const *tables, size_t count);

#endif
