/* Prints the solution of a game that was read from a file. */
#include "run/game_output.h"

#include <math.h>
#include <p2popt/internal/node_details.h>
#include <p2popt/unstable/oracle.h>

enum { PRINTED_MAX = 20 }; /* entries of a player. A longer list leaves out its zeros */

static void
print_player(const p2p_problem *problem, const p2p_layer *layer, const double *x, FILE *out)
{
    size_t printed = 0, zeros = 0;

    for (size_t k = 0; k < layer->rows; k++) {
        const char *name = p2p_problem_entry_name(problem, layer->offset + k);
        const double entry = x[layer->offset + k];

        if (layer->rows > PRINTED_MAX && entry == 0)
            zeros++;
        else if (printed++ >= PRINTED_MAX)
            continue;
        else if (name != NULL)
            fprintf(out, "  %-12s %.6g\n", name, entry);
        else
            fprintf(out, "  %-12zu %.6g\n", k + 1, entry);
    }
    if (printed > PRINTED_MAX)
        fprintf(out, "  and %zu more non-zero entries; see the solution file for all of them\n",
                printed - PRINTED_MAX);
    if (zeros > 0)
        fprintf(out, "  %zu of %zu entries are 0\n", zeros, layer->rows);
}

void
game_output_print(const p2p_problem *problem, const double *x, double value, FILE *out)
{
    const p2p_layer *layers;
    size_t count;
    bool is_zero_sum;

    p2p_problem_layers(problem, &count, &layers);
    is_zero_sum = (layers[0].flags & P2P_LAYER_MAXIMISE) != 0;
    fputc('\n', out);
    for (size_t i = 0; i < count; i++) {
        fprintf(out, is_zero_sum ? "strategy over the %s:\n" : "solution for %s:\n", layers[i].name);
        print_player(problem, &layers[i], x, out);
    }
    if (is_zero_sum && isfinite(value))
        fprintf(out, "value of the game for the row player: %.6g\n", value);
}
