/*
 * Decides when a node saves its state, and from which round the swarm resumes. A checkpoint is *whole* if all nodes
 * took part in its round, and otherwise *partial*. The last two of each kind are kept. See checkpoints.h.
 */
#include "core/node/state/checkpoints.h"

#include "core/base/fail.h"
#include "core/node/state/checkpoint_file.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Index of the newest file of each kind. The previous file follows it. */
enum { WHOLE, PARTIAL = 2, FILES = 4 };

/* By default, a run saves at least USUAL_COUNT times, and at least every USUAL_PERIOD_MAX rounds. */
enum { USUAL_COUNT = 10, USUAL_PERIOD_MAX = 1000 };

/* A proposal counts the rounds that a node would repeat in units of 1 / REPEATED_MAX. A double holds that exactly. */
enum { REPEATED_MAX = 1 << 20 };

static const char digest_name[] = "digest of the rows";

/* The state of an edge in a checkpoint. */
enum { WAS_LIVE, WAS_DOWN, WAS_ON_STANDBY };

struct p2pi_checkpoints {
    const p2pi_node_state *node;
    uint32_t every;       /* rounds between checkpoints; 0: the default; UINT32_MAX: only at the end */
    bool may_join;        /* P2P_RESUME_IF_ANY: without a file, the node joins the nodes that resume */
    uint32_t last, whole; /* rounds of the last checkpoint and of the last whole one; 0: none */
    uint32_t reached;     /* round of the newest checkpoint in the swarm, if it has resumed from an earlier one */
    unsigned whole_ones;  /* whole checkpoints since the last partial one */
    uint64_t failures;    /* consecutive failures to write */
    double written_at;    /* NaN: never */
    char *path[FILES];
    uint32_t found[FILES];          /* round of each file at the start; 0: not usable */
    uint32_t foreign_format[FILES]; /* 0: this release has written the file */
    bool has_digest;                /* p2pi_checkpoints_bind was called, so each file has the digest of the rows */
    p2pi_rows_digest digest;
    p2pi_checkpoint file;
    p2pi_checkpoint_part *parts; /* of the file; the names are owned */
    bool incomplete;             /* there was no memory for a part */
    unsigned char of[];          /* by neighbour: the state of the edge */
};

/* ---- files */

/* Set path[kind] to the newest checkpoint of that kind, and path[kind + 1] to its predecessor. */
static p2p_status
name_files(p2pi_checkpoints *self, const char *folder, size_t kind)
{
    char path[P2PI_CHECKPOINT_PATH], previous[P2PI_CHECKPOINT_PATH];
    const int len = snprintf(path, sizeof path, "%s/node-%u.checkpoint%s", folder, self->node->rank,
                             kind == PARTIAL ? ".partial" : "");

    if (len < 0 || (size_t)len >= sizeof path || p2pi_checkpoint_previous(previous, path) != P2P_OK)
        return p2p_fail(P2P_EINVAL, "checkpoint folder %.60s...: the path is too long", folder);
    self->path[kind] = p2pi_arena_text(self->node->arena, path);
    self->path[kind + 1] = p2pi_arena_text(self->node->arena, previous);
    return self->path[kind] && self->path[kind + 1] ? P2P_OK : P2P_ENOMEM;
}

/*
 * Record the round of each existing checkpoint. A damaged file is logged and ignored. A file of another run is an
 * error.
 */
static p2p_status
find_files(p2pi_checkpoints *self, const p2p_node_config *config)
{
    for (size_t i = 0; i < FILES; i++) {
        p2pi_stored_checkpoint stored;
        const p2p_status st = p2pi_checkpoint_read(&self->file, self->path[i], &stored);

        free(stored.bytes);
        self->foreign_format[i] = stored.is_foreign ? stored.format : 0;
        if (st == P2P_EREFUSED || st == P2P_ENOMEM)
            return st;
        if (st == P2P_OK)
            self->found[i] = stored.round;
        else if (st == P2P_EPARSE)
            p2pi_node_log(self->node, P2P_LOG_WARNING, "%s", p2p_last_error());
    }
    if (p2pi_checkpoints_newest(self) > 0 || self->may_join)
        return P2P_OK;
    return p2p_fail(P2P_EIO,
                    "no checkpoint of node %u in %s to resume from; start it without resuming to join a running "
                    "swarm and adopt its model",
                    self->node->rank, config->checkpoint);
}

p2pi_checkpoints *
p2pi_checkpoints_new(const p2pi_node_state *node, uint64_t settings)
{
    return P2PI_COMPONENT(p2pi_checkpoints, node, .written_at = NAN,
                          .file = { .fingerprint = settings, .node = node->rank });
}

p2p_status
p2pi_checkpoints_open(p2pi_checkpoints **out, const p2pi_node_state *node, const p2p_node_config *config,
                      uint64_t settings)
{
    p2pi_checkpoints *self;

    if (config->checkpoint == NULL)
        return config->resume ? p2p_fail(P2P_EINVAL, "resuming requires a checkpoint folder") : P2P_OK;
    if ((*out = self = p2pi_checkpoints_new(node, settings)) == NULL)
        return P2P_ENOMEM;
    self->every = config->checkpoint_every;
    self->may_join = config->resume == P2P_RESUME_IF_ANY;
    P2P_TRY(name_files(self, config->checkpoint, WHOLE));
    P2P_TRY(name_files(self, config->checkpoint, PARTIAL));
    if (access(config->checkpoint, F_OK) != 0)
        return p2p_fail(P2P_EIO, "checkpoint folder %s does not exist: create it first", config->checkpoint);
    /* A continuous node with saved state resumes from its state file, not from checkpoints. */
    return config->resume && !node->has_saved_startup ? find_files(self, config) : P2P_OK;
}

/* Returns true if the file was written for the current data, and hence for the same objective. */
static bool
has_same_rows(const p2pi_checkpoints *self, const char *path)
{
    p2pi_rows_digest saved;

    return p2pi_checkpoint_extract(path, digest_name, &saved, sizeof saved) == sizeof saved &&
           memcmp(&saved, &self->digest, sizeof saved) == 0;
}

/*
 * Tag all later checkpoints with the digest of the node's data, and ignore existing files with a different one. A
 * node that rejoined with new data may still have files for its old data, so one matching file is enough.
 */
p2p_status
p2pi_checkpoints_bind(p2pi_checkpoints *self, const p2pi_rows_digest *digest)
{
    const char *other = NULL;

    self->digest = *digest;
    self->has_digest = true;
    for (size_t i = FILES; i-- > 0;)
        if (self->found[i] > 0 && !has_same_rows(self, self->path[i])) {
            self->found[i] = 0;
            other = self->path[i];
        }
    if (other == NULL || p2pi_checkpoints_newest(self) > 0)
        return P2P_OK;
    return p2p_fail(P2P_EREFUSED,
                    "node %u: %s: the rows or columns have changed since this checkpoint: restore the data, or "
                    "remove the checkpoints of all nodes to train again",
                    self->node->rank, other);
}

/* ---- the list of arrays */

p2p_status
p2pi_checkpoints_add(void *user, const char *name, void *data, size_t bytes)
{
    p2pi_checkpoints *self = user;
    p2pi_checkpoint_part *parts = realloc(self->parts, (self->file.count + 1) * sizeof *parts);

    if (parts != NULL)
        self->file.parts = self->parts = parts;
    if (parts != NULL && (name = strdup(name)) != NULL)
        parts[self->file.count++] = (p2pi_checkpoint_part){ name, data, bytes };
    else
        self->incomplete = true;
    return self->incomplete ? p2pi_fail_memory("checkpoint", sizeof *parts) : P2P_OK;
}

/* Add the arrays common to all checkpoints. The result also reflects earlier allocation failures. */
static p2p_status
complete_list(p2pi_checkpoints *self)
{
    if (self->has_digest)
        p2pi_checkpoints_add(self, digest_name, &self->digest, sizeof self->digest);
    return p2pi_checkpoints_add(self, "failed edges", self->of, self->node->near.degree);
}

static void
clear_list(p2pi_checkpoints *self)
{
    while (self->file.count > 0)
        free((char *)self->parts[--self->file.count].name);
    free(self->parts);
    self->parts = NULL;
    self->incomplete = false;
}

/* ---- writing */

/* After a failure, tell the operator from which round the run can continue. */
static void
advise(const p2pi_checkpoints *self)
{
    char with_all[64] = "";

    if (self->whole > 0 && self->whole < self->last)
        snprintf(with_all, sizeof with_all, ", and the last complete one from round %u", self->whole);
    p2pi_node_log(self->node, P2P_LOG_WARNING,
                  "its newest checkpoint is from round %u%s: continue the run with `resume`; a failed node can "
                  "resume on any machine that has its file",
                  self->last, with_all);
}

/* Returns the number of rounds between two periodic checkpoints. */
static uint32_t
period_of(const p2pi_checkpoints *self)
{
    const int64_t share = self->node->values->rounds / USUAL_COUNT;

    return self->every > 0 ? self->every : (uint32_t)fmax(1, fmin((double)share, USUAL_PERIOD_MAX));
}

/*
 * Returns true if a periodic checkpoint falls on this round. Nodes under a launcher restart together, so they also
 * save after round 1: if one failed early without a checkpoint, none could resume. Test:
 * a_launched_node_saves_its_first_round.
 */
static bool
is_periodic(const p2pi_checkpoints *self)
{
    const p2pi_node_state *node = self->node;

    if (self->every == UINT32_MAX)
        return false;
    return node->round % period_of(self) == 0 || (node->round == 1 && node->swarm->is_launched);
}

/*
 * Returns true if a checkpoint is due after this round. A straggler omits a periodic one if its `lag` is a period or
 * more. After a failure, advice on resuming is logged instead.
 *
 * Rounds that the swarm repeats are not saved. A new file would displace a later one, and might not fit the files that
 * the neighbours still have of that round. Test: "newer checkpoints stay until a later one exists".
 */
bool
p2pi_checkpoints_due(const p2pi_checkpoints *self, p2p_end end, uint32_t lag)
{
    if (self != NULL && end == P2P_END_FAILED && self->last > 0)
        advise(self);
    if (self == NULL || end == P2P_END_FAILED || self->node->round == self->last)
        return false;
    if (self->reached > 0 && self->node->round <= self->reached)
        return false;
    return end != P2P_END_NONE || (is_periodic(self) && lag < period_of(self));
}

/*
 * Record a successful save, and log the transition to partial checkpoints. Two consecutive whole checkpoints make the
 * partial files obsolete, so these are deleted.
 */
static void
note_saved(p2pi_checkpoints *self, bool whole)
{
    const uint32_t round = self->node->round;

    if (whole)
        self->whole = round;
    else if (self->whole_ones > 0)
        p2pi_node_log(
            self->node, P2P_LOG_NOTICE,
            "checkpoints from round %u on exclude the failed nodes; the complete checkpoint of round %u is kept",
            round, self->whole);
    else if (self->last == 0)
        p2pi_node_log(self->node, P2P_LOG_NOTICE, "checkpoints from round %u on exclude the absent nodes", round);
    self->whole_ones = whole ? self->whole_ones + 1 : 0;
    for (size_t i = PARTIAL; self->whole_ones == 2 && i < FILES; i++)
        unlink(self->path[i]);
    self->last = round;
    self->failures = 0;
}

static unsigned char
state_to_save(p2pi_edge_state state)
{
    if (state == P2PI_STANDBY)
        return WAS_ON_STANDBY;
    return state == P2PI_LIVE ? WAS_LIVE : WAS_DOWN;
}

p2p_status
p2pi_checkpoints_write(p2pi_checkpoints *self, const char *path)
{
    const p2pi_node_state *node = self->node;
    p2p_status st;

    for (size_t i = 0; i < node->near.degree; i++)
        self->of[i] = state_to_save(node->edges[i].state);
    st = complete_list(self);
    if (st == P2P_OK)
        st = p2pi_checkpoint_save(&self->file, path, node->round);
    clear_list(self);
    if (st == P2P_OK)
        self->written_at = node->now;
    return st;
}

double
p2pi_checkpoints_age(const p2pi_checkpoints *self)
{
    return self != NULL ? self->node->now - self->written_at : NAN;
}

void
p2pi_checkpoints_save(p2pi_checkpoints *self, bool whole)
{
    if (p2pi_checkpoints_write(self, self->path[whole ? WHOLE : PARTIAL]) == P2P_OK)
        note_saved(self, whole);
    else if (p2pi_worth_a_line(++self->failures))
        p2pi_node_log(self->node, P2P_LOG_WARNING, "%s", p2p_last_error());
}

/* ---- resuming */

uint32_t
p2pi_checkpoints_newest(const p2pi_checkpoints *self)
{
    uint32_t newest = 0;

    for (size_t i = 0; self != NULL && i < FILES; i++)
        newest = self->found[i] > newest ? self->found[i] : newest;
    return newest;
}

/* Returns true if the node has no checkpoint, and accepts that other nodes resume. */
static bool
follows_others(const p2pi_checkpoints *self)
{
    return self != NULL && self->may_join && p2pi_checkpoints_newest(self) == 0;
}

/*
 * Returns the number of rounds that the node would repeat to let all nodes resume from one round. Nodes that are
 * killed together may be one periodic checkpoint apart. Any larger difference, or a change between whole and partial
 * checkpoints, shows that the swarm had gone on without a node. Nodes under a launcher stop when one fails, so their
 * only partial checkpoint shows no such thing.
 */
static uint32_t
repeatable_rounds(const p2pi_checkpoints *self)
{
    const uint32_t newest = p2pi_checkpoints_newest(self);
    const size_t kind = self->found[WHOLE] == newest ? WHOLE : PARTIAL, other = PARTIAL - kind;
    const bool has_stopped =
        kind == PARTIAL && self->node->swarm->is_launched && self->found[PARTIAL + 1] < self->found[WHOLE];
    const uint32_t previous = self->found[has_stopped ? WHOLE : kind + 1];

    if (self->every == UINT32_MAX || previous == 0 || previous < self->found[other])
        return 0;
    return newest - previous < REPEATED_MAX ? newest - previous : 0;
}

/*
 * The agreement takes maxima. The first value is the negated newest round of the node, so it yields the round of the
 * node that is furthest behind. A site that has lost its files must not block the swarm, so it proposes a value that
 * never wins. Test: "a site without its checkpoint joins the sites that resume".
 *
 * The second value is the newest round, less a fraction that counts the repeatable rounds. It yields both numbers of
 * the node that is furthest ahead.
 */
void
p2pi_checkpoints_propose(const p2pi_checkpoints *self, p2pi_numbers *own)
{
    const uint32_t newest = p2pi_checkpoints_newest(self);

    own->values[own->count++] = 0.0 - (follows_others(self) ? P2PI_NEVER : newest);
    own->values[own->count++] = newest > 0 ? newest - (double)repeatable_rounds(self) / REPEATED_MAX : 0;
}

/* A new run must not replace the files of an earlier one. A node that joins a running swarm may. */
static p2p_status
check_unused(const p2pi_checkpoints *self)
{
    for (size_t i = 0; self != NULL && i < FILES; i++)
        if (access(self->path[i], F_OK) == 0)
            return p2p_fail(P2P_EREFUSED,
                            "%.*s: contains checkpoints of an earlier run: continue from them with `resume`, choose "
                            "another folder, or remove this one",
                            (int)(strrchr(self->path[i], '/') - self->path[i]), self->path[i]);
    return P2P_OK;
}

/*
 * Get the round at which the swarm begins from the agreed numbers. The last two agreed values are the maxima of those
 * from p2pi_checkpoints_propose.
 */
p2p_status
p2pi_checkpoints_choose(p2pi_checkpoints *self, uint32_t rank, const p2pi_numbers *agreed, uint32_t *round)
{
    const double behind = ceil(fabs(agreed->values[agreed->count - 2])), ahead = agreed->values[agreed->count - 1];
    const double newest = ceil(ahead), repeatable = (newest - ahead) * REPEATED_MAX;
    const bool resumes = p2pi_checkpoints_newest(self) > 0;

    *round = 0;
    /* No node has a checkpoint to resume from, so this is a new run. */
    if (ahead <= 0)
        return check_unused(self);
    if (fmax(behind, newest) >= P2PI_NEVER)
        return p2p_fail(P2P_EPROTO, "node %u: the others resume from round %g: expected a whole number below %u",
                        rank, fmax(behind, newest), P2PI_NEVER);
    /* A node that starts afresh, and does not follow the others, is at round 0. */
    if (behind == 0 || !(resumes || follows_others(self)))
        return p2p_fail(P2P_EREFUSED, "node %u: some nodes of the swarm resume and others do not: this one %s", rank,
                        resumes ? "does" : "does not");
    /* With a straggler timeout, each node continues from its own newest round. */
    const bool goes_back = behind < newest && newest - behind <= repeatable && !self->node->skips_stragglers;

    *round = (uint32_t)(goes_back ? behind : newest);
    self->reached = goes_back ? (uint32_t)newest : 0;
    return P2P_OK;
}

bool
p2pi_checkpoints_is_ahead(const p2pi_checkpoints *self, uint32_t round)
{
    return p2pi_checkpoints_newest(self) > round && p2pi_checkpoints_newest(self) > self->reached;
}

/* A whole checkpoint takes precedence over a partial one of the same round. */
static p2p_status
find_round(const p2pi_checkpoints *self, uint32_t round, size_t *which)
{
    for (*which = 0; *which < FILES; ++*which)
        if (self->found[*which] == round)
            return P2P_OK;
    return p2p_fail(P2P_EIO, "node %u: no checkpoint of round %u", self->node->rank, round);
}

bool
p2pi_checkpoints_has(const p2pi_checkpoints *self, uint32_t round)
{
    return find_round(self, round, &(size_t){ 0 }) == P2P_OK;
}

size_t
p2pi_checkpoints_measure(const p2pi_checkpoints *self, uint32_t round, const char *name)
{
    size_t which;

    return find_round(self, round, &which) == P2P_OK ? p2pi_checkpoint_extract(self->path[which], name, NULL, 0) : 0;
}

size_t
p2pi_checkpoints_extract(const p2pi_checkpoints *self, const char *name, void *out, size_t capacity)
{
    const uint32_t round = p2pi_checkpoints_newest(self);
    size_t which;

    if (round == 0 || find_round(self, round, &which) != P2P_OK)
        return 0;
    return p2pi_checkpoint_extract(self->path[which], name, out, capacity);
}

p2p_status
p2pi_checkpoints_load(p2pi_checkpoints *self, uint32_t round)
{
    size_t which;
    p2p_status st = find_round(self, round, &which);

    if (st == P2P_OK)
        st = complete_list(self);
    if (st == P2P_OK)
        st = p2pi_checkpoint_load(&self->file, self->path[which], &self->last);
    clear_list(self);
    P2P_TRY(st);
    self->whole = which < PARTIAL ? round : 0;
    self->whole_ones = which < PARTIAL;
    return P2P_OK;
}

uint32_t
p2pi_checkpoints_newest_foreign(const p2pi_checkpoints *self)
{
    uint32_t newest = 0;

    for (size_t i = 0; self != NULL && i < FILES; i++)
        if (self->foreign_format[i] > 0 && self->found[i] > newest)
            newest = self->found[i];
    return newest;
}

uint32_t
p2pi_checkpoints_foreign_format(const p2pi_checkpoints *self, uint32_t round)
{
    size_t which;

    return self != NULL && round > 0 && find_round(self, round, &which) == P2P_OK ? self->foreign_format[which] : 0;
}

p2p_status
p2pi_checkpoints_read(const p2pi_checkpoints *self, uint32_t round, p2pi_stored_checkpoint *out)
{
    size_t which;

    *out = (p2pi_stored_checkpoint){ 0 };
    P2P_TRY(find_round(self, round, &which));
    return p2pi_checkpoint_read(&self->file, self->path[which], out);
}

void
p2pi_checkpoints_continue(p2pi_checkpoints *self, uint32_t round)
{
    self->last = round;
}

bool
p2pi_checkpoints_lacks(const p2pi_checkpoints *self, size_t i)
{
    return self != NULL && self->of[i] == WAS_DOWN;
}

bool
p2pi_checkpoints_had_standby(const p2pi_checkpoints *self, size_t i)
{
    return self != NULL && self->of[i] == WAS_ON_STANDBY;
}
