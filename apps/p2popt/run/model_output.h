/* Writes model.json and prints the model at the end of a command. */
#ifndef MODEL_OUTPUT_H
#define MODEL_OUTPUT_H

#include "run/failed_sites.h"

/** A solution, and the run that has found it. */
typedef struct {
    const p2p_problem *problem; /* as for p2p_model_new */
    const double *x;
    p2p_training training;      /* without its size and its absences */
    const failed_sites *failed; /* may be NULL */
} model_output;

/** Returns the member `bound` of p2p_training. */
double model_output_bound(p2p_end end, const p2p_verdict_record *verdict);

/** Returns the model.json in a folder, or else the path itself. The next call replaces the result. */
const char *model_file(const char *path);

p2p_status model_output_write(const model_output *self, const char *path);
/** Add FOLDER/model.json to a save, and the table of coefficients if the model has one. */
p2p_status model_output_save(const model_output *self, p2p_save *save, const char *folder);
/** Print the table of coefficients if the model has one, or the solution of a game from a file. */
void model_output_print(const model_output *self, FILE *out);

/** Print the warnings about the data of a model without a table of coefficients, whose caveats would include them. */
void model_output_print_caveats(const model_output *self, FILE *out);

#endif
