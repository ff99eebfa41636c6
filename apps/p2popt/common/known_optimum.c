/* The --optimum option, which selects the reference solution against which a run is measured. */
#include "common/known_optimum.h"

#include "common/data_file.h"
#include "common/local_objective.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { SOLVER_MAX = 4096 }; /* entries, unless the user asks for the solver */
enum { SHORT_RUN = 100 };   /* rounds */
static const double VANISHED_LOSS = 1e-6;

static p2p_status
check_entries(const char *path, const p2p_array *x)
{
    const double *entries = x->data;

    for (size_t i = 0; i < x->rows * x->cols; i++)
        if (!isfinite(entries[i]))
            return p2p_fail(P2P_EINVAL, "%s: entry %zu is %g: expected a finite number", path, i, entries[i]);
    return P2P_OK;
}

static p2p_status
read_solution(const char *path, p2p_objective *f)
{
    p2p_array x;
    p2p_status st;

    P2P_TRY(p2p_array_read(&x, path));
    if (x.type != P2P_F64 || x.rows * x.cols != p2p_objective_dim(f)) {
        st = p2p_fail(P2P_EINVAL, "%s: %zu entries of %s; the minimiser has %zu of f64", path, x.rows * x.cols,
                      p2p_dtype_name(x.type), p2p_objective_dim(f));
    } else {
        st = check_entries(path, &x);
        if (st == P2P_OK)
            st = p2p_objective_set_solution(f, x.data);
    }
    p2p_array_clear(&x);
    return st;
}

/* ---- installed optima of logistic and softmax regression, with equal weights of all rows */

static bool
is_pooled(const char *spec)
{
    const char *options = strchr(spec, ':');
    const bool is_classifier = strncmp(spec, "logistic:", 9) == 0 || strncmp(spec, "softmax:", 8) == 0;

    return is_classifier && strstr(options, "weights=samples") != NULL && strstr(options, "lambda=") != NULL &&
           strstr(options, "l1=") == NULL;
}

/* The tag of a row "NAME,rows,features,TAG,LAMBDA,..." for this data set and lambda. */
static bool
row_matches(const char *row, const char *name, double lambda, char tag[32])
{
    char row_name[64];
    double row_lambda;

    return sscanf(row, "%63[^,],%*[^,],%*[^,],%31[^,],%lf", row_name, tag, &row_lambda) == 3 &&
           strcmp(row_name, name) == 0 && fabs(row_lambda - lambda) <= 1e-12 * lambda;
}

/* The path of the shipped minimiser; false: there is none. */
static bool
find_shipped(const p2p_swarm *swarm, const char *spec, char *path, size_t cap)
{
    const char *sample = data_file_sample(p2p_swarm_get(swarm, "data"));
    char table[4096], row[512], tag[32], relative[128];
    double lambda;
    FILE *rows;
    bool found = false;

    if (sample == NULL || !is_pooled(spec) || strcmp(p2p_swarm_get(swarm, "max-byzantine"), "0") != 0 ||
        (p2p_swarm_spec(swarm, "shard")->traits & P2P_SPEC_HOLDS_OUT))
        return false;
    if (p2p_data_locate(table, sizeof table, "optima/optima.csv") != P2P_OK || (rows = fopen(table, "re")) == NULL)
        return false;
    lambda = strtod(strstr(spec, "lambda=") + 7, NULL);
    while (!found && fgets(row, sizeof row, rows) != NULL)
        found = row_matches(row, sample, lambda, tag);
    fclose(rows);
    if (!found)
        return false;
    snprintf(relative, sizeof relative, "optima/%.60s_%s.npy", sample, tag);
    return p2p_data_locate(path, cap, relative) == P2P_OK;
}

/* ---- the solver */

/*
 * Returns true if the solution can be taken as unique: f is strictly convex, or every term is strongly convex. For an
 * unconstrained variational inequality this assumes a non-singular Jacobian, which is not tested.
 */
static bool
has_one_solution(const p2p_objective *f)
{
    size_t count;
    p2p_problem *const *parts = p2p_objective_problems(f, &count);

    if (local_objective_is_vi(f))
        return !(p2p_problem_flags(parts[0]) & P2P_PROBLEM_PROX);
    if (p2p_problem_flags(parts[0]) & P2P_PROBLEM_STRICTLY_CONVEX)
        return true;
    for (size_t i = 0; i < count; i++) {
        double smoothness, convexity;

        if (p2p_problem_constants(parts[i], &smoothness, &convexity) != P2P_OK || !(convexity > 0))
            return false;
    }
    return true;
}

/* Sample data and generated problems serve to measure methods, so their optimum may take longer. */
static double
free_seconds(const p2p_swarm *swarm)
{
    const char *data = p2p_swarm_get(swarm, "data");

    return *data == '\0' || data_file_sample(data) != NULL ? 2 : 0.1;
}

/* The solver may add a quarter to the gradients of the run. A run that ends at its tolerance may be short. */
static bool
is_cheap(const p2p_swarm *swarm, const p2p_objective *f)
{
    const p2p_objective_cost cost = p2p_objective_cost_of(f);
    const double rounds = fmax(SHORT_RUN, strtod(p2p_swarm_get(swarm, "rounds"), NULL));

    return cost.solver <= free_seconds(swarm) + rounds * cost.gradient / 4;
}

static p2p_status
solve(p2p_objective *f)
{
    const size_t dim = p2p_objective_dim(f);
    double *x = calloc(dim, sizeof *x);
    p2p_solver_result result = { .size = sizeof result };
    p2p_status st;

    if (x == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for an optimum of %zu entries", dim);
    st = local_objective_solve(f, (p2p_solver_config){ 0 }, x, &result);
    /* Separable data have no optimum, and no run comes within a relative distance of the infimum 0. */
    if (st == P2P_OK && !(result.value < VANISHED_LOSS && local_objective_warning(f, x) != NULL))
        st = p2p_objective_set_solution(f, x);
    free(x);
    return st;
}

/* A convex problem has one f*, also if it has many minimisers. */
static p2p_status
solve_on_request(p2p_objective *f)
{
    const p2p_problem *first = local_objective_first(f);
    const unsigned unsuitable = P2P_PROBLEM_NONCONVEX | P2P_PROBLEM_NEURAL_NETWORK;

    if (local_objective_is_vi(f) ? !has_one_solution(f) : (p2p_problem_flags(first) & unsuitable) != 0)
        return p2p_fail(P2P_EINVAL,
                        "--optimum solve: problem \"%s\" may have several solutions: expected auto, none or a file",
                        p2p_problem_spec(first));
    return solve(f);
}

/* If the solver fails, the run continues without a solution. */
static void
solve_if_unique(p2p_objective *f)
{
    if (p2p_objective_dim(f) <= SOLVER_MAX &&
        (p2p_problem_is_plain_fit(local_objective_first(f)) || has_one_solution(f)))
        solve(f);
}

static p2p_status
find(const char *wish, const p2p_swarm *swarm, p2p_objective *f, bool may_solve)
{
    char path[4096];

    if (strcmp(wish, "none") == 0)
        return P2P_OK;
    /* f - f* would not tend to 0, and a solved problem would look like a slow run. */
    if (p2p_objective_omits_prox(f))
        return strcmp(wish, "auto") == 0
                   ? P2P_OK
                   : p2p_fail(
                         P2P_EINVAL,
                         "--optimum %s: the option prox of the method changes the problem: expected auto or none",
                         wish);
    if (strcmp(wish, "solve") == 0)
        return solve_on_request(f);
    if (strcmp(wish, "auto") != 0)
        return read_solution(wish, f);
    const bool has_bounds = p2p_problem_flags(local_objective_first(f)) & P2P_PROBLEM_PROX;

    if (!has_bounds && find_shipped(swarm, p2p_problem_spec(local_objective_first(f)), path, sizeof path))
        return read_solution(path, f);
    if (may_solve)
        solve_if_unique(f);
    return P2P_OK;
}

p2p_status
known_optimum(const char *wish, const p2p_swarm *swarm, p2p_objective *f)
{
    return find(wish, swarm, f, is_cheap(swarm, f));
}

p2p_status
known_optimum_for_trials(const char *wish, const p2p_swarm *swarm, p2p_objective *f)
{
    return find(wish, swarm, f, true);
}

void
known_optimum_renew(const char *wish, const p2p_swarm *swarm, p2p_objective *f)
{
    if (strcmp(wish, "solve") == 0)
        solve(f);
    else if (strcmp(wish, "auto") == 0 && is_cheap(swarm, f))
        solve_if_unique(f);
}
