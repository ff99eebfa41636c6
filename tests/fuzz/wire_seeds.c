/*
 * Seeds for fuzz_wire: wire_seeds FOLDER writes the messages to node 1 in the first rounds.
 *
 *     FOLDER/rounds       without a fault
 *     FOLDER/return       node 0 is started again in between
 *     FOLDER/withdrawal   node 0 withdraws before its next start
 *     FOLDER/stop         node 0 is asked to stop
 */
#include "fuzz_wire.h"

#include <stdio.h>

static void
demand(int holds, const char *what)
{
    if (holds)
        return;
    fprintf(stderr, "wire_seeds: %s: %s\n", what, p2p_last_error());
    exit(1);
}

static void
record(FILE *out, const message *l)
{
    const int hello = l->packet->bytes[5] == P2PI_HELLO;
    const size_t len = hello ? P2PI_HEADER_BYTES : l->packet->len;

    fputc((l->from == 2 ? WIRE_FROM_2 : 0) | (hello ? WIRE_HELLO : 0) | 1 << WIRE_TIME, out);
    fputc((int)(len & 0xff), out);
    fputc((int)(len >> 8), out);
    fwrite(l->packet->bytes, 1, len, out);
}

static void
restart(post_office *office)
{
    office_kill(office, 0);
    demand(office_start(office, 0) == P2P_OK, "restart");
}

static void
withdraw(post_office *office)
{
    p2pi_machine_leave(office->machine[0], office->now);
}

static void
stop(post_office *office)
{
    p2pi_machine_stop(office->machine[0], office->now);
}

static bool
has_ended(const post_office *office, size_t rank)
{
    return p2pi_machine_look(office->machine[rank]).has_ended;
}

/* The event happens once, when node 1 is in the round `at`. */
static void
play(const char *folder, const char *name, uint32_t rounds, void (*event)(post_office *), uint32_t at)
{
    static post_office office;
    p2p_swarm *swarm = wire_swarm();
    char path[4096];
    FILE *out;

    snprintf(path, sizeof path, "%s/%s", folder, name);
    demand((out = fopen(path, "wb")) != NULL, path);
    demand(office_open(&office, swarm) == P2P_OK, name);
    for (uint32_t i = 0; i < OFFICE_NODES; i++)
        demand(office_start(&office, i) == P2P_OK, name);
    while (p2pi_machine_look(office.machine[WIRE_NODE]).round < rounds && !has_ended(&office, WIRE_NODE)) {
        if (office.count == 0)
            office_wait(&office, office_due(&office));
        else {
            message l = office_take(&office, 0);

            if (l.to == WIRE_NODE)
                record(out, &l);
            office_wait(&office, office.now + WIRE_TICK / 10);
            office_deliver(&office, &l);
        }
        if (p2pi_machine_look(office.machine[WIRE_NODE]).round == at) {
            event(&office);
            at = P2PI_NEVER;
        }
        if (event == withdraw && has_ended(&office, 0))
            restart(&office);
    }
    demand(fclose(out) == 0, path);
    office_close(&office);
    p2p_swarm_destroy(&swarm);
}

int
main(int argc, char **argv)
{
    demand(argc == 2, "expected a folder");
    play(argv[1], "rounds", 5, NULL, P2PI_NEVER);
    play(argv[1], "return", 12, restart, 2);
    play(argv[1], "withdrawal", 2, withdraw, 0);
    play(argv[1], "stop", 12, stop, 2);
    return 0;
}
