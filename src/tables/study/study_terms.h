/* Builds the design matrix of each model from a site's values. */
#ifndef P2PI_STUDY_TERMS_H
#define P2PI_STUDY_TERMS_H

#include "tables/study/site_values.h"

/** Returns true if a row of values meets all conditions of a list. A missing value meets each condition. */
bool p2pi_conditions_hold(const p2pi_condition *list, const double *row);

/** Returns column k of a restricted cubic spline. Column 0 is x. */
double p2pi_spline_value(const double *knots, size_t count, size_t k, double x);

/** Returns the number of columns that a variable or a term has in a design. The site is the view of its model. */
size_t p2pi_variable_width(const p2pi_study_site *site, p2pi_variable v);
size_t p2pi_term_width(const p2pi_study_site *site, const p2pi_formula_term *term);

/** Replace site->designs. P2P_EINVAL: a value does not fit its use, or a model is too large. P2P_ENOMEM. */
p2p_status p2pi_study_terms_make(p2pi_study_site *site);

#endif
