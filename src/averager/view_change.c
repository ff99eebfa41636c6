/*
 * Elects the averager's *view*, a set of members with a leader. Nodes that share the leader's history are *current*,
 * and the others *outdated*. See view_change.h.
 */
#include "averager/view_change.h"

/* Nodes are classified by their task and by whether they are current. Each class is one bit of a mask. */
#define CURRENT(task) (1u << (task))
#define OUTDATED(task) (1u << 8 << (task))

enum {
    GIVERS = CURRENT(P2P_TASK_SYNC) | CURRENT(P2P_TASK_LEAVE),
    TAKERS = OUTDATED(P2P_TASK_SYNC) | OUTDATED(P2P_TASK_LEAVE),
    STEPPERS = CURRENT(P2P_TASK_STEP) | CURRENT(P2P_TASK_LAST_STEP),
    LATE_STEPPERS = OUTDATED(P2P_TASK_STEP) | OUTDATED(P2P_TASK_LAST_STEP),
    GATHERERS = CURRENT(P2P_TASK_GATHER) | OUTDATED(P2P_TASK_GATHER),
    ALL_CURRENT = OUTDATED(0) - 1
};

static bool
is_view_change(const p2pi_averager_message *message)
{
    return message->kind == P2PI_MESSAGE_VIEW_CHANGE;
}

static size_t
count_equal(const p2pi_averager_message *messages, size_t nodes, uint64_t history)
{
    size_t count = 0;

    for (size_t r = 0; r < nodes; r++)
        count += is_view_change(&messages[r]) && messages[r].version.history == history;
    return count;
}

/* Returns true if a is the better leader: by priority, then by steps, then by how many nodes share its history. */
static bool
is_better(const p2pi_averager_message *messages, size_t nodes, const p2pi_averager_message *a,
          const p2pi_averager_message *b)
{
    if (a->priority != b->priority)
        return a->priority < b->priority;
    if (a->version.steps != b->version.steps)
        return a->version.steps > b->version.steps;
    if (a->version.steps == 0) /* equal random weights must not outvote the weights that node 0 has loaded */
        return false;
    return a->version.history != b->version.history &&
           count_equal(messages, nodes, a->version.history) > count_equal(messages, nodes, b->version.history);
}

static const p2pi_averager_message *
leader_of(const p2pi_averager_message *messages, size_t nodes)
{
    const p2pi_averager_message *leader = NULL;

    for (const p2pi_averager_message *other = messages; other < messages + nodes; other++)
        if (is_view_change(other) && (leader == NULL || is_better(messages, nodes, other, leader)))
            leader = other;
    return leader;
}

static unsigned
set_of(const p2pi_averager_message *message, uint64_t history)
{
    if (!is_view_change(message))
        return 0;
    return message->version.history == history ? CURRENT(message->task) : OUTDATED(message->task);
}

/*
 * Given the classes that are present, return those that act, and set their action and the classes that it concerns.
 * If all current nodes want to leave while outdated ones remain, they must stay to pass on the state (is_needed).
 */
static unsigned
apply_rules(unsigned present, p2pi_view_action *action, unsigned *chosen)
{
    const bool is_needed = (present & ALL_CURRENT) == CURRENT(P2P_TASK_LEAVE) && present > ALL_CURRENT;

    if ((present & GIVERS) && (present & TAKERS)) {
        *action = P2PI_VIEW_GIVE;
        *chosen = TAKERS;
        return GIVERS;
    }
    if ((present & GIVERS) && !is_needed) {
        *action = P2PI_VIEW_DONE;
        *chosen = ALL_CURRENT;
        return GIVERS;
    }
    *action = P2PI_VIEW_OPEN;
    return *chosen = present & GATHERERS ? GATHERERS : STEPPERS;
}

/*
 * Derive this node's action from the sets to which the nodes belong. `present` is the union of these sets over all
 * ranks, and `lower` over the ranks below this one, so that only the lowest giver sends its state.
 */
p2pi_view_decision
p2pi_view_change_decide(const p2pi_averager_message *messages, size_t nodes, size_t rank, uint8_t *is_chosen)
{
    const p2pi_averager_message *leader = leader_of(messages, nodes);
    unsigned present = 0, lower = 0, actors, chosen, own;
    p2pi_view_decision decision = { .action = P2PI_VIEW_LOST };

    if (leader == NULL || leader->priority == P2PI_PRIORITY_NONE)
        return decision;
    decision.history = leader->version.history;
    for (size_t r = 0; r < nodes; r++) {
        lower = r == rank ? present : lower;
        present |= set_of(&messages[r], decision.history);
    }
    own = set_of(&messages[rank], decision.history);
    decision.is_uniform = present <= ALL_CURRENT && !(present & CURRENT(P2P_TASK_LEAVE));
    actors = apply_rules(present, &decision.action, &chosen);
    for (size_t r = 0; r < nodes; r++)
        is_chosen[r] = (set_of(&messages[r], decision.history) & chosen) != 0;
    if (own & LATE_STEPPERS)
        decision.action = P2PI_VIEW_OUTDATED;
    else if (!(own & actors) || (decision.action == P2PI_VIEW_GIVE && (lower & GIVERS)))
        decision.action = P2PI_VIEW_AGAIN;
    return decision;
}
