/* Reads the environment variables set by job launchers. */
#include "start/launch/launcher.h"

#include "core/base/host.h"
#include "core/base/sized.h"
#include "core/base/token.h"

#include <p2popt/internal/node_details.h>
#include <stdlib.h>
#include <string.h>

enum { SECRET_MIN = 16 }; /* characters */

static const char meeting[] = "HOST:PORT of rank 0, and P2POPT_SECRET";

/* The names of the variables in which a launcher passes the rank and the number of ranks. */
typedef struct {
    const char *rank, *nodes;
} numbering;

/*
 * Launchers can be nested, so the innermost comes first. Slurm is recognised by a variable of its job steps, because
 * SLURM_PROCID is also set in a batch script.
 */
static const numbering numberings[] = {
    { "RANK", "WORLD_SIZE" },
    { "OMPI_COMM_WORLD_RANK", "OMPI_COMM_WORLD_SIZE" },
    { "PMI_RANK", "PMI_SIZE" },
    { "SLURM_PROCID", "SLURM_STEP_NUM_TASKS" },
    { "JOB_COMPLETION_INDEX", "P2POPT_NODES" },
};

const char *
p2pi_variable(const char *name)
{
    const char *value = getenv(name);

    return value != NULL && value[0] != '\0' ? value : NULL;
}

p2p_status
p2pi_launcher_secret(const char **secret)
{
    if ((*secret = p2pi_variable("P2POPT_SECRET")) == NULL || strlen(*secret) >= SECRET_MIN)
        return P2P_OK;
    return p2p_fail(P2P_EINVAL,
                    "P2POPT_SECRET has %zu characters: expected at least %d, as from openssl rand -hex 16",
                    strlen(*secret), SECRET_MIN);
}

/* Fail unless the variable `name` is set, which must accompany the variable `present`. */
static p2p_status
require(const char *present, const char *name, const char *meaning)
{
    if (p2pi_variable(name) != NULL)
        return P2P_OK;
    return p2p_fail(P2P_EINVAL, "%s is set, but %s is not: expected %s", present, name, meaning);
}

static p2p_status
read_number(const char *name, size_t least, size_t most, size_t *number)
{
    if (p2pi_token_size(p2pi_span_of(p2pi_variable(name)), least, most, number))
        return P2P_OK;
    return p2p_fail(P2P_EINVAL, "%s=%.40s: expected a number from %zu to %zu", name, p2pi_variable(name), least,
                    most);
}

static p2p_status
read_numbering(p2p_launcher *self, numbering names)
{
    P2P_TRY(require(names.rank, names.nodes, "the number of ranks"));
    P2P_TRY(read_number(names.nodes, 1, P2PI_RANKS_MAX, &self->nodes));
    return read_number(names.rank, 0, self->nodes - 1, &self->rank);
}

static bool
has_number(const char *name, size_t number)
{
    return p2pi_token_size(p2pi_span_of(p2pi_variable(name)), number, number, &(size_t){ 0 });
}

/*
 * Returns NULL if no launcher has numbered this process. A launcher of one rank, such as the shell of srun --pty,
 * counts only if no other has started several.
 */
static const numbering *
find_numbering(void)
{
    const numbering *single = NULL;

    for (const numbering *n = numberings; n < numberings + sizeof numberings / sizeof *numberings; n++) {
        if (p2pi_variable(n->rank) == NULL || p2pi_variable(n->nodes) == NULL)
            continue;
        if (!has_number(n->nodes, 1))
            return n;
        single = n;
    }
    return single;
}

/* Returns NULL unless a launcher has started several ranks. */
static const numbering *
find_several(void)
{
    const numbering *found = find_numbering();

    return found != NULL && !has_number(found->nodes, 1) ? found : NULL;
}

static bool
is_slurm(const numbering *names)
{
    return strcmp(names->rank, "SLURM_PROCID") == 0;
}

/* The error for ranks whose launcher has no PMIx. */
static p2p_status
require_meeting(const numbering *names)
{
    if (is_slurm(names))
        return p2p_fail(P2P_EINVAL, "srun started this rank without PMIx: expected srun --mpi=pmix, or the variables "
                                    "P2POPT_MEET and P2POPT_SECRET");
    return require(names->rank, "P2POPT_MEET", meeting);
}

p2p_status
p2pi_launcher_check_pmix(size_t rank, size_t nodes)
{
    const numbering *found = find_several();

    if (found == NULL || (has_number(found->rank, rank) && (nodes == 0 || has_number(found->nodes, nodes))))
        return P2P_OK;
    /* Another launcher with PMIx starts its daemons as a job step, whose variables its ranks inherit. */
    if (is_slurm(found) && nodes != 1 && strncmp(p2pi_variable("PMIX_NAMESPACE"), "slurm.", strlen("slurm.")) != 0)
        return P2P_OK;
    return require_meeting(found);
}

static p2p_status
find_meeting(p2p_launcher *self)
{
    const numbering *found = find_numbering();
    const char *nodes = p2pi_variable("P2POPT_NODES"), *secret;

    self->name = "P2POPT_MEET";
    P2P_TRY(require("P2POPT_MEET", "P2POPT_SECRET", "the same random text at all ranks"));
    P2P_TRY(p2pi_launcher_secret(&secret));
    if (p2pi_variable("P2POPT_RANK") != NULL)
        return read_numbering(self, (numbering){ "P2POPT_RANK", "P2POPT_NODES" });
    if (found == NULL && p2pi_variable("JOB_COMPLETION_INDEX") != NULL)
        return require("JOB_COMPLETION_INDEX", "P2POPT_NODES", "the number of ranks");
    if (found == NULL)
        return require("P2POPT_MEET", "P2POPT_RANK", "a rank from 0, or a launch by srun or an indexed Job");
    if (nodes != NULL && strcmp(nodes, p2pi_variable(found->nodes)) != 0)
        return p2p_fail(P2P_EINVAL, "P2POPT_NODES=%.20s and %s=%.20s differ: expected equal numbers, or P2POPT_RANK",
                        nodes, found->nodes, p2pi_variable(found->nodes));
    return read_numbering(self, *found);
}

static p2p_status
find_torchrun(p2p_launcher *self)
{
    self->name = "torchrun";
    P2P_TRY(read_numbering(self, numberings[0]));
    P2P_TRY(require("RANK", "MASTER_ADDR", "the host of rank 0, as torchrun sets it"));
    P2P_TRY(require("RANK", "MASTER_PORT", "a port at rank 0, as torchrun sets it"));
    return read_number("MASTER_PORT", 0, 65535, &(size_t){ 0 });
}

static p2p_status
find_pmix(p2p_launcher *self)
{
    self->name = "PMIx";
    P2P_TRY(require("PMIX_RANK", "PMIX_NAMESPACE", "a launch by mpirun or srun --mpi=pmix"));
    P2P_TRY(read_number("PMIX_RANK", 0, P2PI_RANKS_MAX - 1, &self->rank));
    return p2pi_launcher_check_pmix(self->rank, 0);
}

/* Reject an incomplete set of launcher variables, with which each rank might otherwise run as a separate swarm. */
static p2p_status
check_leftovers(void)
{
    const numbering *found = find_several();

    if (p2pi_variable("WORLD_SIZE") != NULL)
        return require("WORLD_SIZE", "RANK", "a launch by torchrun");
    if (p2pi_variable("PMIX_NAMESPACE") != NULL)
        return require("PMIX_NAMESPACE", "PMIX_RANK", "a launch by mpirun or srun --mpi=pmix");
    if (found != NULL)
        return require_meeting(found);
    if (p2pi_variable("P2POPT_NODES") != NULL)
        return require("P2POPT_NODES", "P2POPT_MEET", meeting);
    return p2pi_variable("P2POPT_SECRET") != NULL ? require("P2POPT_SECRET", "P2POPT_MEET", "HOST:PORT of rank 0")
                                                  : P2P_OK;
}

p2p_status
p2p_launcher_find(p2p_launcher *out)
{
    p2p_launcher self = { .size = sizeof self };

    if (out == NULL)
        return p2pi_fail_null(__func__);
    if (p2pi_variable("P2POPT_MEET") != NULL)
        P2P_TRY(find_meeting(&self));
    else if (p2pi_variable("P2POPT_RANK") != NULL)
        P2P_TRY(require("P2POPT_RANK", "P2POPT_MEET", "HOST:PORT of rank 0"));
    else if (p2pi_variable("RANK") != NULL)
        P2P_TRY(find_torchrun(&self));
    else
        P2P_TRY(p2pi_variable("PMIX_RANK") != NULL ? find_pmix(&self) : check_leftovers());
    return p2pi_sized_write("p2p_launcher", out, sizeof self, &self, sizeof self);
}
