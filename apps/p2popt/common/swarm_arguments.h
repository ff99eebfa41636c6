/*
 * Exposes every swarm setting as an option (--method, --compressor, ...) of the commands that create a configuration.
 */
#ifndef SWARM_ARGUMENTS_H
#define SWARM_ARGUMENTS_H

#include "common/command.h"

#include <string.h>

enum { OPTION_CHOSEN_SETTING = 1998, OPTION_SWARM_SETTING };

/* clang-format off */
/** Places a setting in an option table. A NULL argument or help text is taken from the setting's definition. */
#define SWARM_SETTING(name, argument, help) { name, OPTION_SWARM_SETTING, argument, help }
/** The same for a setting whose default --method auto may change. The help appends the change to the default. */
#define CHOSEN_SETTING(name, change) { name, OPTION_CHOSEN_SETTING, NULL, change }
#define PROBLEM_SETTINGS \
    SWARM_SETTING("data", "FILE", "data file, or sample:NAME for a built-in data set; by default, its rows are divided among the nodes"), \
    SWARM_SETTING("problem", "PROBLEM", NULL)
/* clang-format on */

/**
 * Append the settings from p2p_swarm_options() that the command does not already list. Call it once: the table is
 * static.
 *
 * @param defaults the swarm of the command before its first option. The help prints its values.
 */
command swarm_arguments_join(const command *own, const p2p_swarm *defaults);

/** Returns true if this option code belongs to a setting. */
bool swarm_arguments_is_setting(int opt);
/** Returns the name of the setting with this option code. */
const char *swarm_arguments_setting(int opt);

/** Apply that setting to the swarm. Exits with a usage error if the value is invalid. */
void swarm_arguments_take(const command *self, p2p_swarm *swarm, int opt, const char *argument);

/** Call this after the last option. Exits with a usage error if one given setting makes another ineffective. */
void swarm_arguments_check(const command *self, const p2p_swarm *swarm);

/** Returns true if swarm_arguments_take has given the setting a value other than auto. */
bool swarm_arguments_given(const char *setting);
/** Returns a NULL-terminated list of the settings that the user gave, plus `further` unless it is NULL. */
const char *const *swarm_arguments_all_given(const char *further);
/** Returns the `rounds` setting as a number. For auto, this is the length of a run without convergence checks. */
uint32_t swarm_arguments_rounds(const p2p_swarm *swarm);
/** Only commands with this option can create a swarm with dynamic membership or in continuous mode. */
#define SEATS_OPTION                                                                                                 \
    SWARM_SETTING("max-nodes", "N",                                                                                  \
                  "maximum number of members; setting it lets new sites join while the swarm is running")

/** Returns true if the swarm uses dynamic membership. */
static inline bool
swarm_has_seats(const p2p_swarm *swarm)
{
    return swarm != NULL && *p2p_swarm_get(swarm, "max-nodes") != '0';
}

/** Returns true if the connections use CURVE, so that each node needs a key pair. */
static inline bool
swarm_is_encrypted(const p2p_swarm *swarm)
{
    return strcmp(p2p_swarm_get(swarm, "security"), "curve") == 0;
}

/** Returns the number of nodes with a public key. With dynamic membership, these are the current members. */
static inline size_t
swarm_count_keys(const p2p_swarm *swarm)
{
    size_t count = 0;

    for (size_t rank = 0; rank < p2p_swarm_size(swarm); rank++)
        count += p2p_swarm_public_key(swarm, rank) != NULL;
    return count;
}

/**
 * Reread the configuration together with the saved peer records, because the membership may have changed. Returns
 * NULL if this does not apply or fails.
 */
static inline p2p_swarm *
swarm_read_members(const p2p_swarm *swarm, const char *swarm_file)
{
    p2p_swarm *present = NULL;

    return swarm_has_seats(swarm) && p2p_swarm_read(&present, swarm_file) == P2P_OK ? present : NULL;
}

/** Returns true in continuous mode (rounds: unlimited). */
static inline bool
swarm_is_continuous(const p2p_swarm *swarm)
{
    return swarm != NULL && strcmp(p2p_swarm_get(swarm, "rounds"), "unlimited") == 0;
}

#endif
