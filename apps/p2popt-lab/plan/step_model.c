/* A queueing model of the duration of a synchronous training step. See step_model.h. */
#include "plan/step_model.h"

#include <math.h>

enum { SHORT_HEADER = 6, SHORT_PAYLOAD_MAX = 4096 };

static double
cost(step_cost c, double entries)
{
    return c.fixed + c.each * entries;
}

/* Returns the bytes of each header for a vector of `size` encoded bytes; see src/core/wire/short_header.h. */
static double
header_of(const step_compressor *c, double size, const step_network *net)
{
    const double payload = c->pattern == STEP_ALL_REDUCE ? size / (double)net->nodes : size;

    return payload <= SHORT_PAYLOAD_MAX ? fmin(net->header, SHORT_HEADER) : net->header;
}

static double
transfer(const step_compressor *c, double entries, const step_network *net)
{
    const double others = (double)net->nodes - 1, n = (double)net->nodes, size = cost(c->bytes, entries),
                 whole = net->header + size;

    if (net->nodes == 1)
        return 0;
    switch (c->pattern) {
    case STEP_ALL_REDUCE: /* each adds a share of 1/n, n - 1 times, then the shares go round */
        return 2 * others * net->latency + 2 * others * (net->header + size / n) / net->bandwidth +
               others * (entries / n) * (c->bytes.each / (double)net->entry) / net->additions;
    case STEP_ALL_GATHER:
        return others * net->latency + others * whole / net->bandwidth;
    case STEP_HUB: /* all messages share the link of the server, which decodes them and encodes the reply */
        return 2 * net->latency + 2 * others * whole / net->bandwidth + others * cost(c->decode, entries) +
               cost(c->encode, entries);
    case STEP_ADDING_HUB:
        return 2 * net->latency + 2 * others * whole / net->bandwidth +
               others * (size / (double)net->entry) / net->additions;
    case STEP_GOSSIP:
        break;
    }
    return net->latency + (double)net->degree * whole / net->bandwidth;
}

double
step_transfer(const step_compressor *c, double entries, const step_network *net)
{
    step_network link = *net;

    link.header = header_of(c, cost(c->bytes, entries), net);
    return transfer(c, entries, &link);
}

double
step_sent(const step_compressor *c, double entries, const step_network *net)
{
    const double others = (double)net->nodes - 1, size = cost(c->bytes, entries);
    const double header = header_of(c, size, net), whole = header + size;

    if (c->pattern == STEP_ALL_REDUCE)
        return 2 * others * (header + size / (double)net->nodes);
    if (c->pattern == STEP_ALL_GATHER)
        return whole * others;
    return c->pattern == STEP_GOSSIP ? whole * (double)net->degree : whole;
}

/* Messages that a node decodes. */
static double
decodes(const step_compressor *c, const step_network *net)
{
    if (c->pattern == STEP_ALL_GATHER)
        return (double)net->nodes - 1;
    return c->pattern == STEP_GOSSIP ? (double)net->degree : 1;
}

double
step_coding(const step_compressor *c, double entries, const step_network *net)
{
    return cost(c->encode, entries) + decodes(c, net) * cost(c->decode, entries);
}

double
step_alone(const step_job *job)
{
    double sum = job->forward + job->update;

    for (size_t i = 0; i < job->count; i++)
        sum += job->layers[i].gap;
    return sum;
}

/* What a group waits for; of two at the same time the network's comes first. */
enum { FOR_NETWORK, FOR_ENCODER, FOR_DECODER, DONE };

/* The backward pass, with the encoders that run in it; returns its end. */
static double
compute(const step_job *job, step_group *groups, size_t count, step_load *load)
{
    double now = 0;

    for (step_group *g = groups; g < groups + count; g++) {
        g->entries = 0;
        for (size_t i = g->first; i < g->first + g->count; i++) {
            g->entries += job->layers[i].entries;
            now += job->layers[i].gap;
            load->compute += job->layers[i].gap;
        }
        if (!g->second_thread) {
            now += cost(g->compressor->encode, g->entries);
            load->code += cost(g->compressor->encode, g->entries);
        }
        g->due = now;
        g->stage = g->second_thread ? FOR_ENCODER : FOR_NETWORK;
    }
    return now;
}

/* The groups of one thread pass each stage in their order, so only the first one of each queue can be next. */
typedef struct {
    step_group *head[DONE][2], *end; /* by stage and thread */
} queues;

static void
advance(queues *q, int stage, int thread, step_group *from)
{
    while (from < q->end && from->second_thread != thread)
        from++;
    q->head[stage][thread] = from;
}

static queues
queues_of(step_group *groups, size_t count)
{
    queues q = { .end = groups + count };

    for (int stage = 0; stage < DONE; stage++)
        for (int thread = 0; thread < 2; thread++)
            advance(&q, stage, thread, groups);
    return q;
}

static step_group *
next_group(queues *q)
{
    step_group *next = NULL;

    for (int stage = 0; stage < DONE; stage++)
        for (int thread = 0; thread < 2; thread++) {
            step_group *g = q->head[stage][thread];

            if (g >= q->end || g->stage != stage)
                continue;
            const bool wins_tie = next != NULL && g->due == next->due && stage == next->stage && g < next;
            if (next == NULL || g->due < next->due || wins_tie)
                next = g;
        }
    if (next != NULL)
        advance(q, next->stage, next->second_thread, next + 1);
    return next;
}

/* A server that is free from *free on takes up work that is there at `due`; returns when it is done. */
static double
serve(double *free, double due, double seconds, double *busy)
{
    *busy += seconds;
    *free = fmax(*free, due) + seconds;
    return *free;
}

/* What follows the encoding where all groups travel as one message, which waits for the network once. */
static double
one_message(const step_group *groups, size_t count, const step_network *net, step_load *busy)
{
    step_network link = *net;
    double coding = 0, travelling = 0, size = 0;

    for (const step_group *g = groups; g < groups + count; g++)
        size += cost(g->compressor->bytes, g->entries);
    link.header = header_of(groups->compressor, size, net);
    for (const step_group *g = groups; g < groups + count; g++) {
        travelling += transfer(g->compressor, g->entries, &link);
        coding += decodes(g->compressor, net) * cost(g->compressor->decode, g->entries);
        link.latency = link.header = 0;
    }
    busy->network += travelling;
    busy->code += coding;
    return travelling + coding;
}

double
step_time(const step_job *job, step_group *groups, size_t count, const step_network *net, step_load *load)
{
    step_load unused = { 0 }, *busy = load != NULL ? load : &unused;
    double computing, second = 0, network = 0, end;
    queues waiting = queues_of(groups, count);
    step_group *g;

    *busy = (step_load){ .compute = job->forward + job->update };
    computing = end = compute(job, groups, count, busy);
    if (job->together)
        return job->forward + end + one_message(groups, count, net, busy) + job->update;
    while ((g = next_group(&waiting)) != NULL) {
        const step_compressor *c = g->compressor;

        switch (g->stage) {
        case FOR_ENCODER:
            g->due = serve(&second, g->due, cost(c->encode, g->entries), &busy->code);
            g->stage = FOR_NETWORK;
            break;
        case FOR_NETWORK:
            g->due = serve(&network, g->due, step_transfer(c, g->entries, net), &busy->network);
            g->stage = FOR_DECODER;
            break;
        default:
            end = fmax(end, serve(g->second_thread ? &second : &computing, g->due,
                                  decodes(c, net) * cost(c->decode, g->entries), &busy->code));
            g->stage = DONE;
        }
    }
    return job->forward + end + job->update;
}
