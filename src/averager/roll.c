#include "averager/roll.h"

/* A set of nodes has one bit for each pair of a task and a condition. */
#define CURRENT(task) (1u << (task))
#define OUTDATED(task) (1u << 8 << (task))

enum {
    GIVERS = CURRENT(P2P_TASK_SETTLE) | CURRENT(P2P_TASK_LEAVE),
    TAKERS = OUTDATED(P2P_TASK_SETTLE) | OUTDATED(P2P_TASK_LEAVE),
    STEPPERS = CURRENT(P2P_TASK_STEP) | CURRENT(P2P_TASK_LAST_STEP),
    LATE_STEPPERS = OUTDATED(P2P_TASK_STEP) | OUTDATED(P2P_TASK_LAST_STEP),
    GATHERERS = CURRENT(P2P_TASK_GATHER) | OUTDATED(P2P_TASK_GATHER),
    ALL_CURRENT = OUTDATED(0) - 1
};

static int
has_called(const p2pi_averager_message *message)
{
    return message->kind == P2PI_MESSAGE_CALL;
}

static size_t
count_equal(const p2pi_averager_message *messages, size_t nodes, uint64_t history)
{
    size_t count = 0;

    for (size_t r = 0; r < nodes; r++)
        count += has_called(&messages[r]) && messages[r].lineage.history == history;
    return count;
}

static int
is_better(const p2pi_averager_message *messages, size_t nodes, const p2pi_averager_message *a,
          const p2pi_averager_message *b)
{
    if (a->claim != b->claim)
        return a->claim < b->claim;
    if (a->lineage.steps != b->lineage.steps)
        return a->lineage.steps > b->lineage.steps;
    return a->lineage.history != b->lineage.history &&
           count_equal(messages, nodes, a->lineage.history) > count_equal(messages, nodes, b->lineage.history);
}

static const p2pi_averager_message *
leader_of(const p2pi_averager_message *messages, size_t nodes)
{
    const p2pi_averager_message *leader = NULL;

    for (const p2pi_averager_message *other = messages; other < messages + nodes; other++)
        if (has_called(other) && (leader == NULL || is_better(messages, nodes, other, leader)))
            leader = other;
    return leader;
}

static unsigned
set_of(const p2pi_averager_message *message, uint64_t history)
{
    if (!has_called(message))
        return 0;
    return message->lineage.history == history ? CURRENT(message->task) : OUTDATED(message->task);
}

/* Returns the nodes that act, and sets their action and the nodes that it concerns. */
static unsigned
apply_rules(unsigned present, p2pi_roll_action *action, unsigned *chosen)
{
    const int is_needed = (present & ALL_CURRENT) == CURRENT(P2P_TASK_LEAVE) && present > ALL_CURRENT;

    if ((present & GIVERS) && (present & TAKERS)) {
        *action = P2PI_ROLL_GIVE;
        *chosen = TAKERS;
        return GIVERS;
    }
    if ((present & GIVERS) && !is_needed) {
        *action = P2PI_ROLL_DONE;
        *chosen = ALL_CURRENT;
        return GIVERS;
    }
    *action = P2PI_ROLL_OPEN;
    return *chosen = present & GATHERERS ? GATHERERS : STEPPERS;
}

p2pi_roll
p2pi_roll_decide(const p2pi_averager_message *messages, size_t nodes, size_t rank, uint8_t *is_chosen)
{
    const p2pi_averager_message *leader = leader_of(messages, nodes);
    unsigned present = 0, lower = 0, actors, chosen, own;
    p2pi_roll roll = { .action = P2PI_ROLL_LOST };

    if (leader == NULL || leader->claim == P2PI_CLAIM_NONE)
        return roll;
    roll.history = leader->lineage.history;
    for (size_t r = 0; r < nodes; r++) {
        lower = r == rank ? present : lower;
        present |= set_of(&messages[r], roll.history);
    }
    own = set_of(&messages[rank], roll.history);
    roll.is_uniform = present <= ALL_CURRENT && !(present & CURRENT(P2P_TASK_LEAVE));
    actors = apply_rules(present, &roll.action, &chosen);
    for (size_t r = 0; r < nodes; r++)
        is_chosen[r] = (set_of(&messages[r], roll.history) & chosen) != 0;
    if (own & LATE_STEPPERS)
        roll.action = P2PI_ROLL_OUTDATED;
    else if (!(own & actors) || (roll.action == P2PI_ROLL_GIVE && (lower & GIVERS)))
        roll.action = P2PI_ROLL_AGAIN;
    return roll;
}
