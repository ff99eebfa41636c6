#include "operate/validation_report.h"

#include <math.h>

static void
print_folds(const p2p_validation *v, FILE *out)
{
    const p2p_penalty_trial *best = v->trials, *last = &v->trials[v->trial_count - 1];

    while (best->lambda != v->lambda)
        best++;
    fprintf(out, "cross-validation with %zu folds: lambda=%g has the least loss, %.4g", v->folds, v->lambda,
            best->loss);
    if (best == v->trials || best == last)
        fprintf(out, "; it is the %s lambda tried", best == v->trials ? "largest" : "smallest");
    fputc('\n', out);
}

static void
print_calibration(const p2p_calibration_bin *bins, FILE *out)
{
    fprintf(out, "  %-11s %7s %10s %9s\n", "probability", "rows", "predicted", "observed");
    for (int b = 0; b < P2P_CALIBRATION_BINS; b++)
        if (bins[b].rows > 0)
            fprintf(out, "  %.1f to %.1f  %7zu %10.3f %9.3f\n", (double)b / P2P_CALIBRATION_BINS,
                    (b + 1.0) / P2P_CALIBRATION_BINS, bins[b].rows, bins[b].predicted,
                    (double)bins[b].events / (double)bins[b].rows);
}

void
validation_print(const p2p_validation *v, FILE *out)
{
    if (v != NULL && v->folds > 0)
        print_folds(v, out);
    if (v == NULL || v->rows == 0)
        return;
    fprintf(out, "validation on %zu held-out rows of all sites: loss %.4g", v->rows, v->loss);
    if (!isnan(v->auc))
        fprintf(out, ", AUC %.3f", v->auc);
    fputc('\n', out);
    if (v->calibration != NULL)
        print_calibration(v->calibration, out);
}
