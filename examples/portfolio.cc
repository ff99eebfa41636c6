/*
 * Portfolio optimisation in C++. Three analysts, each with a different forecast for the returns of four assets, find
 * the weights that maximise the mean return minus a risk penalty. The weights sum to 1, and none may exceed 35 %.
 */
#include <p2popt.h>

#include <cstdio>
#include <vector>

int
main()
{
    const std::vector<std::vector<double>> returns = { { 0.12, 0.05, 0.03, 0.02 },
                                                       { 0.09, 0.07, 0.05, 0.01 },
                                                       { 0.15, 0.06, 0.04, 0.03 } };
    const std::vector<double> risk = { 0.1, 0.2, 0.1, 0.1 }, caps(risk.size(), 0.35);
    std::vector<double> weights(risk.size(), 0.25);
    auto gradient = [&](size_t analyst, const double *w, double *g) {
        for (size_t k = 0; k < risk.size(); k++)
            g[k] = risk[k] * w[k] - returns[analyst][k];
    };
    p2p_solve_config problem = {};
    p2p_verdict verdict = {};

    verdict.size = sizeof verdict;
    problem.size = sizeof problem;
    problem.dim = weights.size();
    problem.set = "simplex";
    problem.upper = caps.data();
    /* A capturing lambda cannot become a C function pointer, so a captureless one calls it through the user data. */
    problem.user = &gradient;
    problem.gradient = [](void *user, size_t rank, const double *w, double *g) {
        (*static_cast<decltype(gradient) *>(user))(rank, w, g);
        return P2P_OK;
    };
    if (p2p_solve_in_process(&problem, returns.size(), weights.data(), &verdict) != P2P_OK) {
        std::fprintf(stderr, "portfolio: %s\n", p2p_last_error());
        return 1;
    }
    for (const double weight : weights)
        std::printf("%.4f ", weight);
    std::printf("%s\n", verdict.message);
    return verdict.success ? 0 : 1;
}
