/* The checkpoint options and --warm-start, which `p2popt run` shares with its nodes. */
#ifndef SAVING_ARGUMENTS_H
#define SAVING_ARGUMENTS_H

#include "common/command.h"

enum { OPTION_CHECKPOINT = 600, OPTION_CHECKPOINT_EVERY, OPTION_RESUME, OPTION_START };

/* clang-format off */
/** The first two rows continue the current group. */
#define SAVING_OPTIONS \
    { "checkpoint", OPTION_CHECKPOINT, "DIR", "folder in which the state is saved, so that the run can be resumed" }, \
    { "resume", OPTION_RESUME, "[auto]", "resume from the newest checkpoints of the swarm; auto starts at round 0 if no node has one" }, \
    OPTION_GROUP(GROUP_FAILURES), \
    { "checkpoint-every", OPTION_CHECKPOINT_EVERY, "N", "rounds between checkpoints; 0 saves only at the end [a tenth of the rounds, at most 1000]" }
#define START_OPTION { "warm-start", OPTION_START, "MODEL", "use this model.json as the initial point; its columns and scaling may differ" }
/* clang-format on */

typedef struct {
    const char *folder;
    uint32_t every;    /* as in p2p_node_config */
    int resume;        /* as in p2p_node_config */
    const char *start; /* file of a model; NULL: none */
    p2p_model *model;  /* its content, after saving_read_start or saving_prepare */
} saving_arguments;

/** Returns true if the option is one of these, and then takes its argument. */
bool saving_take(const command *self, saving_arguments *arguments, int opt, const char *argument);

/** Call this after the last option. Without --checkpoint, the other options are a usage error, which exits. */
void saving_check(const command *self, const saving_arguments *arguments);

/** Record beside the checkpoints that their run has written this file of the output folder (owner_mark.h). */
void saving_record_result(const saving_arguments *arguments, const char *output, const char *name);
/** Returns true if the run resumes, and has written this file and model.json. A stale mark is deleted. */
bool saving_claim_result(const saving_arguments *arguments, const char *output, const char *name);

/** Read the model of --warm-start, if there is one and it has not been read yet. It fails like p2p_model_read. */
p2p_status saving_read_start(saving_arguments *arguments);
/** Copy the arguments to the config of a node, which borrows the model. It fails like p2p_model_read. */
p2p_status saving_prepare(saving_arguments *arguments, p2p_node_config *config, p2p_data_config *table);
void saving_clear(saving_arguments *arguments);

enum { SAVING_WORDS = 7, SAVING_TEXT = 24 };
/** Write at most SAVING_WORDS arguments for `p2popt node`, starting at argv[n]. Returns the next free index. */
int saving_words(const saving_arguments *arguments, char **argv, int n, char every[SAVING_TEXT]);

#endif
