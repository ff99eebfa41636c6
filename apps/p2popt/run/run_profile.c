/* Records how the time in a round was spent, and writes it as a model profile for p2popt-lab plan. */
#include "run/run_profile.h"

#include <math.h>
#include <string.h>

void
run_profile_take(run_profile *self, const p2p_report *last)
{
    const double rounds = (double)(last->round - last->resumed),
                 own = last->statistics->compute + last->statistics->encode + last->statistics->decode;

    if (last->end == P2P_END_NONE || rounds == 0)
        return;
    if (last->neighbours > self->degree)
        self->degree = last->neighbours;
    if (!(own / rounds > self->compute + self->encode + self->decode))
        return;
    self->compute = last->statistics->compute / rounds;
    self->encode = last->statistics->encode / rounds;
    self->decode = last->statistics->decode / rounds;
    self->exchange = fmax(0, last->statistics->seconds - own) / rounds;
}

static p2p_status
add_profile(const run_profile *self, p2p_save *save, const char *path, const p2p_swarm *swarm,
            const p2p_problem *problem)
{
    const int entry = strcmp(p2p_swarm_get(swarm, "dtype"), "f64") == 0 ? 8 : 4;
    const p2p_layer *layers;
    FILE *stream;
    size_t count;

    if (self->encode == 0)
        return p2p_fail(P2P_EREFUSED, "--profile %s: no node reported its timings", path);
    P2P_TRY(p2p_save_open(save, path, P2P_FILE_PLAIN, &stream));
    fprintf(stream, "# a round of %s, in seconds; layers are ready together, and travel as one message\n",
            p2p_problem_spec(problem));
    fprintf(stream, "# together 1\n# nodes %zu\n# degree %zu\n# entry %d\n", p2p_swarm_size(swarm), self->degree,
            entry);
    fprintf(stream, "# encode %.4g\n# decode %.4g\n# exchange %.4g\n", self->encode, self->decode, self->exchange);
    p2p_problem_layers(problem, &count, &layers);
    for (size_t i = 0; i < count; i++)
        fprintf(stream, "%s\t%zu\t%.4g\n", layers[i].name, layers[i].rows * layers[i].cols,
                i == 0 ? self->compute : 0);
    return P2P_OK;
}

p2p_status
run_profile_write(const run_profile *self, const char *path, const p2p_swarm *swarm, const p2p_problem *problem)
{
    p2p_save save = { 0 };

    return p2p_save_finish(&save, add_profile(self, &save, path, swarm, problem));
}
