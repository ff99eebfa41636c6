/* Wire format of the averager's messages. See averager_message.h. */
#include "averager/averager_message.h"

enum { KIND_BITS = 7, IS_LAST = 8, HAS_NOTE = 16 };

static void
write_version(p2pi_writer *out, p2pi_state_version version)
{
    p2pi_write_uint(out, version.steps, 8);
    p2pi_write_uint(out, version.history, 8);
}

static void
write_opening(const p2pi_averager_message *message, p2pi_writer *out)
{
    const unsigned flags = (message->task == P2P_TASK_LAST_STEP ? IS_LAST : 0) | (message->len > 0 ? HAS_NOTE : 0);

    p2pi_write_uint(out, message->kind | flags, 1);
    p2pi_write_uint(out, message->view_hash, 4);
    if (message->len > 0)
        p2pi_write_uint(out, message->len, 4);
}

void
p2pi_message_write(const p2pi_averager_message *message, p2pi_writer *out)
{
    if (message->kind == P2PI_MESSAGE_OPENING)
        write_opening(message, out);
    else if (message->kind != P2PI_MESSAGE_VOTE)
        p2pi_write_uint(out, message->kind, 1);
    if (message->kind == P2PI_MESSAGE_VIEW_CHANGE) {
        p2pi_write_uint(out, message->task, 1);
        p2pi_write_uint(out, message->priority, 1);
        write_version(out, message->version);
        p2pi_write_uint(out, message->audience, 4);
    } else if (message->kind == P2PI_MESSAGE_STATE) {
        write_version(out, message->version);
        p2pi_write_uint(out, message->offset, 8);
        p2pi_write_uint(out, message->total, 8);
    }
    if (message->len > 0)
        p2pi_write_bytes(out, message->bytes, message->len);
}

static void
read_version(p2pi_state_version *version, p2pi_reader *in)
{
    version->steps = p2pi_read_uint(in, 8);
    version->history = p2pi_read_uint(in, 8);
}

/* These functions return true if the fields are in their ranges. */
static bool
read_view_change(p2pi_averager_message *message, p2pi_reader *in)
{
    const uint64_t task = p2pi_read_uint(in, 1), priority = p2pi_read_uint(in, 1);

    message->task = (p2p_averager_task)task;
    message->priority = (p2pi_state_priority)priority;
    read_version(&message->version, in);
    message->audience = (uint32_t)p2pi_read_uint(in, 4);
    message->len = p2pi_reader_left(in);
    return task <= P2P_TASK_LEAVE && priority <= P2PI_PRIORITY_NONE && message->len <= P2P_NOTE_MAX;
}

static bool
read_opening(p2pi_averager_message *message, unsigned flags, p2pi_reader *in)
{
    message->task = flags & IS_LAST ? P2P_TASK_LAST_STEP : P2P_TASK_STEP;
    message->view_hash = (uint32_t)p2pi_read_uint(in, 4);
    message->len = flags & HAS_NOTE ? p2pi_read_uint(in, 4) : 0;
    return message->len <= P2P_NOTE_MAX;
}

/* Read the header of a portion of the state. Returns false unless the portion lies within the total length. */
static bool
read_state(p2pi_averager_message *message, p2pi_reader *in)
{
    read_version(&message->version, in);
    message->offset = p2pi_read_uint(in, 8);
    message->total = p2pi_read_uint(in, 8);
    message->len = p2pi_reader_left(in);
    return message->total < SIZE_MAX && message->offset <= message->total &&
           message->len <= message->total - message->offset;
}

/* An empty message is a vote. Any other begins with a byte for its kind, which in an opening also carries flags. */
p2p_status
p2pi_message_read(p2pi_averager_message *message, p2pi_reader in)
{
    const size_t len = p2pi_reader_left(&in);
    const unsigned first = len > 0 ? (unsigned)p2pi_read_uint(&in, 1) : 0;
    bool is_valid = len == 0 || first == P2PI_MESSAGE_SLICE;

    *message = (p2pi_averager_message){ .kind = (p2pi_message_kind)(first & KIND_BITS) };
    if (first == P2PI_MESSAGE_VIEW_CHANGE)
        is_valid = read_view_change(message, &in);
    else if (first == P2PI_MESSAGE_STATE)
        is_valid = read_state(message, &in);
    else if ((first & ~(unsigned)(IS_LAST | HAS_NOTE)) == P2PI_MESSAGE_OPENING)
        is_valid = read_opening(message, first, &in);
    message->bytes = p2pi_read_bytes(&in, message->len);
    message->records = in;
    if (!is_valid || in.failed)
        return p2p_fail(P2P_EPROTO, "an invalid message of %zu bytes, which begins with %u", len, first);
    return P2P_OK;
}

/* The mixing function of SplitMix64 (Steele, Lea, Flood 2014). */
uint64_t
p2pi_message_hash(uint64_t hash, uint64_t number)
{
    uint64_t z = hash * 0x9e3779b97f4a7c15u + number + 1;

    z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9u;
    z = (z ^ z >> 27) * 0x94d049bb133111ebu;
    return z ^ z >> 31;
}

uint64_t
p2pi_message_hash_nodes(uint64_t hash, const uint8_t *is_in, size_t nodes)
{
    for (size_t r = 0; r < nodes; r++)
        hash = is_in[r] ? p2pi_message_hash(hash, r) : hash;
    return hash;
}
