/*
 * Starts a swarm under a job launcher. Each rank obtains a key pair and a port, receives the settings of rank 0,
 * exchanges peer records with the others, and adds the nodes to its configuration.
 */
#include <p2popt/internal/swarm_details.h>
#include <p2popt/launch.h>

#include "core/base/fail.h"
#include "core/base/host.h"
#include "core/base/sized.h"
#include "core/base/text.h"
#include "core/swarm/seats.h"
#include "core/transport/listener.h"
#include "start/launch/gather.h"
#include "start/launch/launcher.h"
#include "start/launch/meeting_address.h"
#include "start/launch/pmix_client.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

typedef struct {
    p2p_swarm *swarm;
    p2p_launch launch;
    p2pi_launch_group group;
    p2pi_meeting_address meeting; /* used if the group has no all-gather */
    p2p_peer own;
    char note[P2PI_NOTE_SIZE]; /* one KEY=VALUE line for each setting that rank 0 has assigned */
} start;

static p2p_status
check_empty(const p2p_swarm *swarm)
{
    if (swarm->count == 0 && swarm->layout == NULL)
        return P2P_OK;
    return p2p_fail(P2P_EINVAL, "the configuration has nodes or is in use: expected one without nodes");
}

static p2p_status
read_arguments(start *self, p2p_swarm *swarm, const p2p_launch *launch)
{
    P2P_TRY(
        p2pi_sized_read("p2p_launch", launch, P2PI_SIZE_WITH(p2p_launch, listen_fd), &self->launch, sizeof *launch));
    self->swarm = swarm;
    if (sodium_init() < 0)
        return p2p_fail(P2P_EIO, "libsodium cannot be initialised");
    return check_empty(swarm);
}

/* The name of a node shows its machine in logs. The rank makes it unique. */
static p2p_status
make_peer_record(start *self)
{
    char endpoint[P2PI_LISTENER_ENDPOINT], host[256] = "", name[P2P_NAME_MAX];
    p2p_launch *launch = &self->launch;

    P2P_TRY(p2pi_listener_open(&launch->listen_fd, endpoint, launch->interface, launch->coordinator));
    P2P_TRY(p2p_identity_new(&launch->identity));
    if (self->meeting.endpoint[0] != '\0' && launch->interface == NULL && p2p_endpoint_is_local(endpoint) &&
        !p2p_endpoint_is_local(self->meeting.endpoint))
        return p2p_fail(
            P2P_EIO,
            "this machine has no network address: connect it, or give the interface lo if all ranks run here");
    gethostname(host, sizeof host - 1);
    host[strcspn(host, ".")] = '\0';
    snprintf(name, sizeof name, "%.50s/%u", host, (unsigned)self->group.rank);
    return p2pi_peer_record_make(&self->own, name, endpoint, &launch->identity);
}

/* At rank 0, let the application prepare the settings, and list the explicit ones for the other ranks. */
static p2p_status
write_note(start *self)
{
    const p2p_option *options = p2p_swarm_options();

    P2P_TRY(P2PI_CALLBACK(self->launch.prepare(self->launch.user, self->swarm, self->group.nodes)));
    for (size_t i = 0; options[i].key != NULL; i++)
        if (self->swarm->given[i])
            p2pi_text_append(self->note, sizeof self->note, "%s=%s\n", options[i].key, self->swarm->text[i]);
    return P2P_OK;
}

/* Apply the settings of rank 0, which arrive as lines of KEY=VALUE. */
static p2p_status
read_note(start *self)
{
    for (char *line = self->note, *end; (end = strchr(line, '\n')) != NULL; line = end + 1) {
        char *value = memchr(line, '=', (size_t)(end - line));
        p2p_status st;

        if (value == NULL)
            return p2p_fail(P2P_EPROTO, "the settings of rank 0 are invalid: expected KEY=VALUE");
        *value++ = *end = '\0';
        st = p2p_swarm_set(self->swarm, line, value);
        if (st != P2P_OK)
            return p2pi_fail_context(st, "the settings of rank 0");
    }
    return P2P_OK;
}

static p2p_status
exchange_peer_records(start *self)
{
    p2p_peer *records = calloc(self->group.nodes, sizeof *records);
    p2p_status st;

    if (records == NULL)
        return p2pi_fail_memory("launch", self->group.nodes * sizeof *records);
    st = self->group.gather == NULL
             ? p2pi_meeting_address_peer_records(&self->meeting, &self->own, self->note, records)
             : p2pi_gather_peer_records(&self->group, &self->own, self->note, records);
    for (size_t rank = 0; st == P2P_OK && rank < self->group.nodes; rank++)
        st = p2p_swarm_add_peer(self->swarm, &records[rank]);
    self->swarm->is_launched = 1;
    free(records);
    return st;
}

static p2p_status
launch_rank(start *self, p2p_launch *results)
{
    const size_t rank = self->group.rank, nodes = self->group.nodes;
    p2p_status st;

    if (nodes > P2PI_RANKS_MAX || rank >= nodes)
        return p2p_fail(P2P_EINVAL, "rank %zu of %zu: expected 1 to %d ranks, counted from 0", rank, nodes,
                        P2PI_RANKS_MAX);
    st = make_peer_record(self);
    if (st == P2P_OK && rank == 0 && self->launch.prepare != NULL)
        st = write_note(self);
    if (st == P2P_OK)
        st = exchange_peer_records(self);
    if (st == P2P_OK && rank != 0)
        st = read_note(self);
    if (st == P2P_OK) {
        results->rank = rank;
        results->identity = self->launch.identity;
        results->listen_fd = self->launch.listen_fd;
    } else if (self->launch.listen_fd >= 0) {
        close(self->launch.listen_fd);
    }
    p2p_identity_clear(&self->launch.identity);
    return st;
}

p2p_status
p2p_swarm_bootstrap_allgather(p2p_swarm *swarm, size_t rank, size_t nodes, p2p_gather_fn *gather, p2p_launch *launch)
{
    start self = { .group = { .rank = rank, .nodes = nodes, .gather = gather, .user = NULL } };

    if (swarm == NULL || gather == NULL || launch == NULL)
        return p2pi_fail_null(__func__);
    P2P_TRY(read_arguments(&self, swarm, launch));
    self.group.user = launch->user;
    return launch_rank(&self, launch);
}

static p2p_status
run_with_pmix(start *self, p2p_launch *results)
{
    p2pi_pmix pmix;

    P2P_TRY(p2pi_pmix_open(&pmix, self->swarm->values.connect_timeout));
    P2P_TRY(p2pi_launcher_check_pmix(pmix.own.rank, pmix.nodes));
    self->group =
        (p2pi_launch_group){ .rank = pmix.own.rank, .nodes = pmix.nodes, .gather = p2pi_pmix_gather, .user = &pmix };
    P2P_TRY(launch_rank(self, results));
    p2pi_pmix_close();
    return P2P_OK;
}

static p2p_status
run_with_meeting(start *self, const p2p_launcher *launcher, p2p_launch *results)
{
    P2P_TRY(p2pi_meeting_address_find(&self->meeting, launcher, &self->launch, self->swarm->values.connect_timeout));
    self->group = (p2pi_launch_group){ .rank = launcher->rank, .nodes = launcher->nodes };
    if (self->launch.coordinator == NULL)
        self->launch.coordinator = self->meeting.host;
    return launch_rank(self, results);
}

p2p_status
p2p_swarm_bootstrap(p2p_swarm *swarm, p2p_launch *launch)
{
    P2PI_NO_CANCEL;
    p2p_launcher launcher = { .size = sizeof launcher };
    start self = { 0 };

    if (swarm == NULL || launch == NULL)
        return p2pi_fail_null(__func__);
    P2P_TRY(read_arguments(&self, swarm, launch));
    P2P_TRY(p2p_launcher_find(&launcher));
    if (launcher.name == NULL)
        return p2p_fail(P2P_EINVAL, "this process was not started by a launcher: expected srun --mpi=pmix, mpirun, "
                                    "torchrun, or the variable P2POPT_MEET; see p2popt-deploy(7)");
    if (strcmp(launcher.name, "PMIx") == 0)
        return run_with_pmix(&self, launch);
    if (strcmp(launcher.name, "P2POPT_MEET") == 0)
        return run_with_meeting(&self, &launcher, launch);
    return p2p_fail(P2P_ENOTSUP, "RANK is set, but only Python can use torchrun's store: expected the variables "
                                 "P2POPT_MEET and P2POPT_SECRET");
}

p2p_status
p2p_swarm_copy_nodes(p2p_swarm *swarm, const p2p_swarm *from)
{
    if (swarm == NULL || from == NULL)
        return p2pi_fail_null(__func__);
    P2P_TRY(check_empty(swarm));
    for (size_t rank = 0; rank < from->count; rank++) {
        p2p_peer record;

        p2pi_swarm_founder(from, rank, &record);
        P2P_TRY(p2p_swarm_add_peer(swarm, &record));
    }
    swarm->is_launched = from->is_launched;
    return p2pi_seats_copy(swarm, from);
}
