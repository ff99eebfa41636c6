/* Failures of networks, computers and disks. A site has one fault at a time, and so has an edge. */
#ifndef FAULTS_H
#define FAULTS_H

#include "world.h"

typedef enum {
    FAULT_LOSS, /* this fault and the next three hit messages from and to the site */
    FAULT_DELAY,
    FAULT_REORDER,
    FAULT_DUPLICATE,
    FAULT_PARTITION, /* the sites of the fault reach only each other */
    FAULT_CUT,       /* the sites of the fault reach all sites but each other */
    FAULT_CRASH,     /* the site restarts from its checkpoint */
    FAULT_SLEEP,
    FAULT_SLOW_SITE, /* a tenth of the speed */
    FAULT_SLOW_DISK,
    FAULT_FULL_DISK,
    FAULT_CLOCK,     /* the clock jumps one hour ahead, and stays wrong */
    FAULT_NEW_KEY,   /* the neighbours remove the key of the site. It restarts with a new one */
    FAULT_CUT_EDGE,  /* this fault and the next three hit one edge of the site */
    FAULT_ONE_WAY,   /* only the messages of the site are lost */
    FAULT_FLAPPING,  /* the edge is cut in the first third of each period */
    FAULT_SLOW_EDGE, /* each message is late by a period */
    FAULT_RARE_LOSS, /* 1 % of the messages are lost, on all edges of the sites */
    FAULT_BLACKOUT,  /* all sites crash, and restart at once */
    FAULT_KINDS
} fault_kind;

typedef struct {
    fault_kind kind;
    unsigned sites;     /* bit i: site i */
    double at, seconds; /* start and duration, which may be infinite */
    unsigned edge;      /* index of the neighbour, modulo the degree */
    double period;      /* seconds */
} fault;

/** Use these faults, which are sorted by their start. Both arguments are borrowed. */
void faults_begin(world *w, const fault *list, size_t count);
/** Remove all faults. */
void faults_end(void);
/** Begin and end the faults that are due. It fails if a site cannot restart, or if a checkpoint does not read back. */
p2p_status faults_apply(void);
/** Returns 1 if all faults have ended, except those that never end. */
int faults_over(void);
/** Print the faults as comments of TAP. */
void faults_print(const fault *list, size_t count);

#endif
