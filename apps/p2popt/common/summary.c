#include "common/summary.h"

#include "common/swarm_arguments.h"
#include "common/terminal.h"

#include <p2popt/unstable/units.h>
#include <stdlib.h>
#include <string.h>

void
summary_shorten_numbers(const char *spec, char *text, size_t size)
{
    size_t used = 0;

    while (*spec != '\0' && used + 32 < size) {
        char *end;

        if ((text[used++] = *spec++) != '=')
            continue;
        const double value = strtod(spec, &end);
        if (memchr(spec, '.', (size_t)(end - spec)) != NULL) {
            used += (size_t)snprintf(text + used, size - used, "%.3g", value);
            spec = end;
        }
    }
    text[used] = '\0';
}

void
summary_print_settings(FILE *out, const char *prefix, const p2p_swarm *swarm, size_t dim, const char *parameters)
{
    const bool has_parameters = parameters != NULL && parameters[0] != '\0';
    char method[1024], problem[1024] = "";

    if (dim > 0)
        snprintf(problem, sizeof problem, "%s, dimension %zu, ", p2p_swarm_get(swarm, "problem"), dim);
    summary_shorten_numbers(has_parameters ? parameters : p2p_swarm_get(swarm, "method"), method, sizeof method);
    terminal_line(out, "%s%s%s of %zu %s", prefix, problem, p2p_swarm_get(swarm, "topology"), p2p_swarm_size(swarm),
                  swarm_has_seats(swarm) ? "seats" : "nodes");
    terminal_line(out, "%s%s with %s", prefix, method, p2p_swarm_get(swarm, "compressor"));
}

double
summary_vector_bits(const p2p_swarm *swarm, size_t dim)
{
    return (double)dim * (strcmp(p2p_swarm_get(swarm, "dtype"), "f64") == 0 ? 64 : 32);
}

void
summary_print_traffic(const p2p_swarm *swarm, size_t dim, summary_traffic sent)
{
    const double full = summary_vector_bits(swarm, dim);

    printf("sent %s %s\n", p2p_quantity_format(P2P_SIZE, sent.bytes).s, sent.whose);
    if (sent.vectors > 0 && full > 0)
        printf("the vectors had %.3g %% of their uncompressed size: %s of %s each\n",
               100 * sent.bits / sent.vectors / full, p2p_quantity_format(P2P_SIZE, sent.bits / sent.vectors / 8).s,
               p2p_quantity_format(P2P_SIZE, full / 8).s);
}
