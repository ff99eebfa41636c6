/* Every key of a swarm description is an option of the commands that make one: --method, --compressor, ... */
#ifndef SWARM_ARGUMENTS_H
#define SWARM_ARGUMENTS_H

#include "common/command.h"

enum { OPTION_CHOSEN_KEY = 1998, OPTION_SWARM_KEY };

/* clang-format off */
/** A row of an option table that gives a key its place. NULL selects the argument or the help of the key. */
#define SWARM_KEY(name, argument, help) { name, OPTION_SWARM_KEY, argument, help }
/** The same for a key whose default --method auto may change. The help appends the change to the default. */
#define CHOSEN_KEY(name, change) { name, OPTION_CHOSEN_KEY, NULL, change }
#define PROBLEM_KEYS \
    SWARM_KEY("data", "FILE", "data file, or sample:NAME for a built-in data set; by default, its rows are divided among the nodes"), \
    SWARM_KEY("problem", "PROBLEM", NULL)
/* clang-format on */

/**
 * Append the keys of p2p_swarm_options() that the command does not have. Call it once: the table is static.
 *
 * @param defaults the swarm of the command before its first option. The help prints its values.
 */
command swarm_arguments_join(const command *own, const p2p_swarm *defaults);

/** Returns true if a swarm key has this option code. */
bool swarm_arguments_is_key(int opt);
/** Returns the swarm key that has this option code. */
const char *swarm_arguments_key(int opt);

/** Set that key in the swarm; what does not fit is a usage error and exit. */
void swarm_arguments_take(const command *self, p2p_swarm *swarm, int opt, const char *argument);

/** Call this after the last option. A key that another given key leaves without effect is a usage error, which exits. */
void swarm_arguments_check(const command *self, const p2p_swarm *swarm);

/** Returns true if swarm_arguments_take has set the key to a value other than auto. */
bool swarm_arguments_given(const char *key);
/** Returns the keys that the user has given, and a further one unless it is NULL. NULL ends the list. */
const char *const *swarm_arguments_all_given(const char *further);
/** Returns the key rounds as a number. For auto, it is that of a run without checks. */
uint32_t swarm_arguments_rounds(const p2p_swarm *swarm);
/** Only the commands with this option can make an open swarm or a service. */
#define SEATS_OPTION                                                                                                 \
    SWARM_KEY("seats", "N", "maximum number of members; setting it lets new sites join while the swarm is running")

/** Returns true if the swarm has seats. */
static inline bool
swarm_has_seats(const p2p_swarm *swarm)
{
    return swarm != NULL && *p2p_swarm_get(swarm, "seats") != '0';
}

/** Returns the number of nodes that have a key. With seats, these are the members. */
static inline size_t
swarm_count_keys(const p2p_swarm *swarm)
{
    size_t count = 0;

    for (size_t rank = 0; rank < p2p_swarm_size(swarm); rank++)
        count += p2p_swarm_public_key(swarm, rank) != NULL;
    return count;
}

/** The members may have changed since the description was read. Returns it with the saved cards, or else NULL. */
static inline p2p_swarm *
swarm_read_members(const p2p_swarm *swarm, const char *description)
{
    p2p_swarm *present = NULL;

    return swarm_has_seats(swarm) && p2p_swarm_read(&present, description) == P2P_OK ? present : NULL;
}

/** Returns true if the key rounds is never. */
static inline bool
swarm_is_service(const p2p_swarm *swarm)
{
    return swarm != NULL && *p2p_swarm_get(swarm, "rounds") == 'n';
}

#endif
