/* Writes model.json and prints the model at the end of a command. */
#include "run/model_output.h"

#include "run/coefficient_table.h"
#include "run/game_output.h"

#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

const char *
model_file(const char *path)
{
    static char file[PATH_MAX];

    if (snprintf(file, sizeof file, "%s/model.json", path) >= (int)sizeof file)
        return path;
    return p2p_save_recover(file) != P2P_OK || access(file, F_OK) == 0 ? file : path;
}

double
model_output_bound(p2p_end end, const p2p_verdict_record *verdict)
{
    return end == P2P_END_TOLERANCE && verdict->measure == P2P_MEASURE_SUBOPTIMALITY_BOUND ? verdict->optimality : 0;
}

/* The lists have space for all nodes. */
static p2p_status
make_with_lists(p2p_model **out, const model_output *self, p2p_absence *absences, uint32_t *unconfirmed,
                uint32_t *missing)
{
    p2p_training training = self->training;

    training.size = sizeof training;
    training.absences = absences;
    training.unconfirmed = unconfirmed;
    for (size_t rank = 0; self->failed != NULL && rank < training.nodes; rank++)
        if (failed_sites_at(self->failed, rank) != NULL)
            absences[training.absence_count++] = *failed_sites_at(self->failed, rank);
        else if (failed_sites_is_unconfirmed(self->failed, rank))
            unconfirmed[training.unconfirmed_count++] = (uint32_t)rank;
    training.missing = missing;
    for (uint32_t rank = 0; self->failed != NULL && rank < self->failed->nodes; rank++)
        if (self->failed->lacked[rank])
            missing[training.missing_count++] = rank;
    return p2p_model_of_run(out, self->problem, self->x, &training);
}

static p2p_status
make_model(p2p_model **out, const model_output *self)
{
    p2p_absence *absences = calloc(self->training.nodes, sizeof *absences);
    uint32_t *unconfirmed = calloc(self->training.nodes, sizeof *unconfirmed);
    uint32_t *missing = calloc(self->training.nodes, sizeof *missing);
    const p2p_status st = absences != NULL && unconfirmed != NULL && missing != NULL
                              ? make_with_lists(out, self, absences, unconfirmed, missing)
                              : p2p_fail(P2P_ENOMEM, "no memory for the model");

    free(absences);
    free(unconfirmed);
    free(missing);
    return st;
}

p2p_status
model_output_write(const model_output *self, const char *path)
{
    p2p_model *model = NULL;
    p2p_status st = make_model(&model, self);

    if (st == P2P_OK)
        st = p2p_model_write(model, path);
    p2p_model_destroy(&model);
    return st;
}

p2p_status
model_output_save(const model_output *self, p2p_save *save, const char *folder)
{
    p2p_model *model = NULL;
    p2p_status st = make_model(&model, self);
    char path[4200];

    snprintf(path, sizeof path, "%s/model.json", folder);
    if (st == P2P_OK)
        st = coefficient_table_save(model, save, folder);
    if (st == P2P_OK)
        st = p2p_model_save(model, save, path);
    p2p_model_destroy(&model);
    return st;
}

/* A neural network's model is large and has no coefficient table. */
void
model_output_print(const model_output *self, FILE *out)
{
    p2p_model *model = NULL;

    if (self->problem != NULL && p2p_problem_is_matrix(self->problem))
        game_output_print(self->problem, self->x, self->training.value, out);
    else if (self->problem != NULL && !(p2p_problem_flags(self->problem) & P2P_PROBLEM_NEURAL_NETWORK) &&
             make_model(&model, self) == P2P_OK)
        coefficient_table_print(model, out);
    p2p_model_destroy(&model);
}

void
model_output_print_caveats(const model_output *self, FILE *out)
{
    model_output without_shares = *self; /* site_shares_warn reports those */
    p2p_model *model = NULL;

    without_shares.training.share_count = 0;
    if (make_model(&model, &without_shares) == P2P_OK && p2p_model_statistics(model) == NULL) {
        const p2p_model_info *info = p2p_model_describe(model);

        for (size_t i = 0; i < info->warning_count; i++)
            fprintf(out, "%scaveat: %s\n", i == 0 ? "\n" : "", info->warnings[i]);
    }
    p2p_model_destroy(&model);
}
