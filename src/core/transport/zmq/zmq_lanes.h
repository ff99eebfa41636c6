/*
 * One reliable, ordered stream of messages to a neighbour, and one from it, over two connections that come and go. The
 * technique is that of multipath TCP (RFC 8684): the messages are numbered across all connections, and the sender
 * keeps each one until the receiver has acknowledged it.
 *
 * A *lane* is one of the two connections, and the *way* is the lane on which a node sends. Before a lane carries a
 * message, it carries all earlier ones that are not acknowledged. The receiver thus needs no reordering buffer. A
 * number below the expected one is a duplicate, and one above it proves that somebody has deleted a frame.
 *
 * A long message has its number in its announcement and in a closing frame, so its pieces need no copy. It is
 * delivered only if both agree and the pieces between them add up, which rules out those of another message.
 *
 * The numbers belong to an *incarnation*, a random name for one link of one process. The first frame on a connection
 * *introduces* the incarnations of both ends, so that a restarted node gets no messages for its predecessor.
 */
#ifndef P2PI_ZMQ_LANES_H
#define P2PI_ZMQ_LANES_H

#include "core/transport/zmq/lane_head.h"
#include "core/transport/zmq/zmq_pieces.h"

enum { P2PI_KEPT_MAX = 128 }; /* messages that a new connection can repeat */

typedef enum { P2PI_LANE_DIALLED, P2PI_LANE_ACCEPTED, P2PI_NO_LANE } p2pi_lane_id;

/** The latest introduction that has arrived on a connection. It is zeroed at first. */
typedef struct {
    uint32_t sender, addressee;
} p2pi_introduction;

typedef struct {
    p2pi_zmq_way_out out;
    atomic_size_t pieces, queued; /* as in `out` */
    p2pi_introduction heard;
    bool is_open;
    bool is_suspect; /* it may be dead although it has not ended, and nothing has arrived on it since */
    bool has_introduced;
    uint32_t told;     /* the addressee in that introduction */
    uint64_t next;     /* it has carried the unacknowledged messages before this one */
    unsigned failures; /* its connections that have ended as the way since the last acknowledgement */
} p2pi_lane;

typedef struct {
    p2pi_lane of[P2PI_NO_LANE];
    p2pi_lane_id way;
    p2pi_lane_id preferred; /* set by the owner: the way if both lanes work */
    size_t copy_limit;      /* set by the owner: bytes up to which a message travels on both lanes */
    bool
        has_given_up; /* messages were lost, because the neighbour has restarted or rejects them. The owner clears it */
    uint32_t incarnation, addressee;
    struct {
        zmq_msg_t message;
        size_t len;
    } kept[P2PI_KEPT_MAX]; /* by number, modulo its size */
    size_t kept_bytes;
    uint64_t first, end;   /* numbers of the kept messages */
    uint64_t acknowledged; /* at most `first` */
    struct {               /* the neighbour's latest two incarnations, whose last and first frames may be mixed */
        uint32_t incarnation;
        uint64_t expected;
    } sources[2];
    unsigned owed;   /* weight of the received messages that this node has not acknowledged */
    unsigned credit; /* frames without a new message that an honest neighbour may still send */
} p2pi_lanes;

/** `self` must be zeroed, and outlive the context of ZeroMQ. */
void p2pi_lanes_init(p2pi_lanes *self);
/** Give up the kept messages. The receiver then skips those that it lacks. */
void p2pi_lanes_forget(p2pi_lanes *self);
/** Close both lanes, and forget the messages and their addressee. */
void p2pi_lanes_reset(p2pi_lanes *self);

/** A lane has a new connection. `id` and `joins` are as in p2pi_zmq_way_out. */
void p2pi_lanes_open(p2pi_lanes *self, p2pi_lane_id k, void *socket, zmq_msg_t *id, bool joins);
/** Its connection has ended. */
void p2pi_lanes_close(p2pi_lanes *self, p2pi_lane_id k);
/** Avoid a lane, and trust the other one, until a frame arrives on it. The neighbour gets one such frame now. */
void p2pi_lanes_suspect(p2pi_lanes *self, p2pi_lane_id k);
/** Returns true if a long message is among the kept ones. */
bool p2pi_lanes_keep_long(const p2pi_lanes *self);

/**
 * Number a message, keep it, and send it if there is a way. Returns false if the way refuses it or, without one, if
 * there is no space. Otherwise, the oldest kept messages make space within `limit` bytes.
 */
bool p2pi_lanes_send(p2pi_lanes *self, p2pi_zmq_packet *packet, uint64_t limit);
/** Send the repetitions, introductions and acknowledgements that are due. */
void p2pi_lanes_flush(p2pi_lanes *self);

typedef enum {
    P2PI_HEARD_NEXT,    /* the message must be delivered */
    P2PI_HEARD_NOTHING, /* a duplicate, an empty frame, or one for another incarnation */
    P2PI_HEARD_SURPLUS, /* the same, but more often than from an honest node */
    P2PI_HEARD_GAP      /* a frame is missing, so the connection must end */
} p2pi_heard;

/** Process a received head. `on` is the member `heard` of a lane, or belongs to an earlier connection. */
p2pi_heard p2pi_lanes_hear(p2pi_lanes *self, p2pi_introduction *on, const p2pi_lane_head *head);

#endif
