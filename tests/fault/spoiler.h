/* A node that follows the protocol but for its vectors: what leaves in their place no honest node would send. */
#ifndef SPOILER_H
#define SPOILER_H

#include "core/node/protocol/machine.h"

typedef enum {
    SPOIL_NOTHING,
    SPOIL_HEADER,    /* random bytes in the header */
    SPOIL_LENGTH,    /* a header that declares another length */
    SPOIL_ROUND,     /* far ahead of its time */
    SPOIL_DIMENSION, /* 2^40 entries */
    SPOIL_NAN,       /* all ones */
    SPOIL_REPLAY,    /* the first vector, again and again */
    SPOIL_FLOOD,     /* as many copies as the link takes */
    SPOILS,
    SPOIL_RECORD,  /* all messages are put on the tape */
    SPOIL_PLAYBACK /* the whole tape is sent again in one round */
} spoil;

/** Make an empty tape, which the processes that start later share. */
void spoiler_insert_tape(void);

typedef struct spoiler spoiler;

/** Send through it in place of link, which is borrowed; spoils the vectors from a round on. */
spoiler *spoiler_new(p2pi_link *link, spoil how, uint32_t from);
p2pi_link *spoiler_link(spoiler *self);
void spoiler_destroy(spoiler *self);

#endif
