/*
 * Headers and control payloads read back as written, and malformed ones are refused. doc/PROTOCOL.md has the layouts.
 * Field values are arbitrary unless a test explains them. A cut is a truncation of the message.
 */
#include "core/wire/control.h"
#include "core/wire/short_header.h"
#include "runner.h"

#include <math.h>
#include <zlib.h>

/* Byte offsets in a full header. */
enum { AT_MAGIC = 0, AT_PROTOCOL = 4, AT_KIND = 5, AT_TYPE = 6, AT_FLAGS = 7, AT_LENGTH = 48, AT_CHECKSUM = 60 };
enum { PAYLOAD_BYTES = 3 };

static const p2pi_header sample = {
    .kind = P2PI_DATA,
    .type = P2P_F64,
    .flags = P2PI_FLAG_STOP,
    .fingerprint = UINT64_C(0x0123456789abcdef),
    .sender = 7,
    .session = 0xdeadbeef,
    .round = 1000000,
    .hop = 1,
    .doublings = 5,
    .number = 2,
    .sequence = UINT64_C(0x1122334455667788),
    .dim = 50,
    .payload = PAYLOAD_BYTES,
    .end_count = 9,
    .stop = P2PI_NEVER,
};

START_TEST(header_reads_back)
{
    uint8_t bytes[P2PI_HEADER_BYTES + PAYLOAD_BYTES] = { 0 };
    p2pi_header h;

    p2pi_header_write(&sample, bytes);
    ck_ok(p2pi_header_read(&h, bytes, sizeof bytes));
    ck_assert(h.kind == sample.kind && h.type == sample.type && h.flags == sample.flags);
    ck_assert(h.fingerprint == sample.fingerprint && h.sender == sample.sender && h.session == sample.session);
    ck_assert(h.round == sample.round && h.hop == sample.hop && h.doublings == sample.doublings &&
              h.number == sample.number);
    ck_assert(h.sequence == sample.sequence && h.dim == sample.dim && h.payload == sample.payload);
    ck_assert(h.end_count == sample.end_count && h.stop == sample.stop);
}
END_TEST

static uint32_t
read32(const uint8_t *bytes)
{
    return (uint32_t)bytes[0] | (uint32_t)bytes[1] << 8 | (uint32_t)bytes[2] << 16 | (uint32_t)bytes[3] << 24;
}

/* Recomputes the checksum, as an attacker would, so that the reader has to check the fields themselves. */
static void
set_check(uint8_t *bytes)
{
    uint32_t check = (uint32_t)crc32(0, bytes, AT_CHECKSUM);

    for (int i = 0; i < 4; i++)
        bytes[AT_CHECKSUM + i] = (uint8_t)(check >> (8 * i));
}

/* Machines of any byte order write the magic, the protocol, the fields of `sample` in little-endian, and a CRC-32. */
START_TEST(header_has_its_layout)
{
    static const uint8_t expected[P2PI_HEADER_BYTES - 4] = {
        'P',  '2', 'P',  'O',  12,   6,    1,    1,    0xef, 0xcd, 0xab, 0x89, 0x67, 0x45, 0x23,
        0x01, 7,   0,    0,    0,    0xef, 0xbe, 0xad, 0xde, 0x40, 0x42, 0x0f, 0,    1,    5,
        2,    0,   0x88, 0x77, 0x66, 0x55, 0x44, 0x33, 0x22, 0x11, 50,   0,    0,    0,    0,
        0,    0,   0,    3,    0,    0,    0,    9,    0,    0,    0,    0xff, 0xff, 0xff, 0xff,
    };
    uint8_t bytes[P2PI_HEADER_BYTES];

    p2pi_header_write(&sample, bytes);
    ck_assert_mem_eq(bytes, expected, sizeof expected);
    ck_assert(read32(bytes + AT_CHECKSUM) == crc32(0, expected, sizeof expected));
}
END_TEST

/* Each row makes one field invalid, under a correct checksum. */
START_TEST(bad_headers_are_refused)
{
    static const struct {
        size_t at;
        uint8_t value;
        const char *message;
    } bad[] = {
        { AT_MAGIC, 'X', "does not begin" },
        { AT_PROTOCOL, 3, "protocol 3" },
        { AT_KIND, 0, "kind 0" },
        { AT_KIND, P2PI_KIND_END, "kind" },
        { AT_TYPE, 2, "element type 2" },
        { AT_FLAGS, 2, "flags 0x2" },
        { AT_LENGTH, PAYLOAD_BYTES + 1, "payload of 4 bytes" },
        { AT_LENGTH + 3, 0xff, "payload of" },
    };
    uint8_t bytes[P2PI_HEADER_BYTES + PAYLOAD_BYTES] = { 0 };
    p2pi_header h;

    p2pi_header_write(&sample, bytes);
    bytes[bad[_i].at] = bad[_i].value;
    set_check(bytes);
    ck_fails(p2pi_header_read(&h, bytes, sizeof bytes), P2P_EPROTO, bad[_i].message);
}
END_TEST

/* HELLO and REFUSE are readable across versions, so that a node can tell its peer why it is refused. */
START_TEST(the_handshake_of_another_protocol_is_read)
{
    const p2pi_header sent = { .kind = _i == 0 ? P2PI_HELLO : P2PI_REFUSE };
    uint8_t bytes[P2PI_HEADER_BYTES];
    p2pi_header h;

    p2pi_header_write(&sent, bytes);
    bytes[AT_PROTOCOL] = P2PI_PROTOCOL + 1;
    set_check(bytes);
    ck_ok(p2pi_header_read(&h, bytes, sizeof bytes));
}
END_TEST

/* Flips each bit of byte _i. A CRC detects every single-bit error. */
START_TEST(damaged_headers_are_refused)
{
    uint8_t bytes[P2PI_HEADER_BYTES + PAYLOAD_BYTES] = { 0 };
    p2pi_header h;

    for (int bit = 0; bit < 8; bit++) {
        p2pi_header_write(&sample, bytes);
        bytes[_i] ^= (uint8_t)(1 << bit);
        ck_assert_int_eq(p2pi_header_read(&h, bytes, sizeof bytes), P2P_EPROTO);
    }
}
END_TEST

START_TEST(truncated_headers_are_refused)
{
    uint8_t bytes[P2PI_HEADER_BYTES];
    p2pi_header h;

    p2pi_header_write(&sample, bytes);
    ck_fails(p2pi_header_read(&h, bytes, (size_t)_i), P2P_EPROTO, "expected a header");
}
END_TEST

START_TEST(every_kind_has_a_name)
{
    for (unsigned kind = 1; kind < P2PI_KIND_END; kind++)
        ck_assert(strlen(p2pi_kind_name(kind)) > 2);
    ck_assert_str_eq(p2pi_kind_name(P2PI_BYE), "bye");
    ck_assert_str_eq(p2pi_kind_name(P2PI_KIND_END), "unknown");
}
END_TEST

/* The payload is the phase (byte 0), the count (byte 1), and that many finite doubles. */
START_TEST(agreement_reads_back_and_every_cut_is_refused)
{
    p2pi_numbers n = { .count = 3, .values = { 1.5, -2, 1e300 } }, read;
    uint8_t bytes[P2PI_CONTROL_MAX];
    size_t len = p2pi_agree_write(bytes, 1, &n);
    unsigned phase;

    ck_ok(p2pi_agree_read(bytes, len, &phase, &read));
    ck_assert(phase == 1 && read.count == 3);
    ck_assert_mem_eq(read.values, n.values, 3 * sizeof *n.values);
    for (size_t cut = 0; cut < len; cut++)
        ck_fails(p2pi_agree_read(bytes, cut, &phase, &read), P2P_EPROTO, "agreement");
    ck_fails(p2pi_agree_read(bytes, len + 1, &phase, &read), P2P_EPROTO, "does not fit");
    bytes[0] = P2PI_AGREE_PHASES;
    ck_fails(p2pi_agree_read(bytes, len, &phase, &read), P2P_EPROTO, "phase 2");
    bytes[0] = 0;
    bytes[1] = P2PI_AGREE_MAX + 1;
    ck_fails(p2pi_agree_read(bytes, len, &phase, &read), P2P_EPROTO, "expected at most 16");
    n.values[1] = NAN;
    len = p2pi_agree_write(bytes, 0, &n);
    ck_fails(p2pi_agree_read(bytes, len, &phase, &read), P2P_EPROTO, "number 1 is not finite");
}
END_TEST

/* A welcome may end with the table `missed`, which must then have exactly one entry for each node. */
START_TEST(welcome_reads_back_and_every_cut_is_refused)
{
    enum { NODES = 3, ENTRY_BYTES = 4, AT_PHASES = 8 };
    p2pi_welcome w = { .session = 77,
                       .phases = 2,
                       .agreed = { { .count = 1, .values = { 3 } }, { .count = 2, .values = { 4, 5 } } },
                       .run = 9,
                       .absent_from = 40,
                       .rounds = 30 },
                 read;
    uint8_t bytes[P2PI_CONTROL_MAX];
    size_t len = p2pi_welcome_write(bytes, &w);

    ck_ok(p2pi_welcome_read(bytes, len, NODES, &read));
    ck_assert(read.session == 77 && read.phases == 2 && read.agreed[0].count == 1 && read.agreed[1].count == 2);
    ck_assert(read.agreed[0].values[0] == 3 && read.agreed[1].values[1] == 5 && read.run == 9 &&
              read.absent_from == 40 && read.rounds == 30 && read.missed_bytes == 0);
    for (size_t cut = 0; cut < len; cut++)
        ck_fails(p2pi_welcome_read(bytes, cut, NODES, &read), P2P_EPROTO, "");
    ck_ok(p2pi_welcome_read(bytes, len + NODES * ENTRY_BYTES, NODES, &read));
    ck_assert(read.missed == bytes + len && read.missed_bytes == NODES * ENTRY_BYTES);
    ck_fails(p2pi_welcome_read(bytes, len + (NODES - 1) * ENTRY_BYTES, NODES, &read), P2P_EPROTO, "length");
    ck_fails(p2pi_welcome_read(bytes, len + (NODES + 1) * ENTRY_BYTES, NODES, &read), P2P_EPROTO, "length");
    bytes[AT_PHASES] = P2PI_AGREE_PHASES + 1;
    ck_fails(p2pi_welcome_read(bytes, len, NODES, &read), P2P_EPROTO, "3 phases");
}
END_TEST

/*
 * A reason goes into the log, so unprintable bytes become '?' and its length is limited. It begins at byte 6, after
 * the session and the attempt.
 */
START_TEST(reasons_are_cleaned)
{
    p2pi_edge_message n = { .session = 5, .attempt = 300, .reason = "a reason" }, read;
    uint8_t bytes[P2PI_CONTROL_MAX] = { 0 };
    size_t len = p2pi_edge_message_write(bytes, &n);

    ck_ok(p2pi_edge_message_read(bytes, len, &read));
    ck_assert(read.session == 5 && read.attempt == 300);
    ck_assert_str_eq(read.reason, "a reason");
    bytes[7] = '\n';
    bytes[8] = 0xff;
    ck_ok(p2pi_edge_message_read(bytes, len, &read));
    ck_assert_str_eq(read.reason, "a??eason");
    ck_ok(p2pi_edge_message_read(bytes, sizeof bytes, &read));
    ck_assert_uint_eq(strlen(read.reason), P2PI_REASON_MAX);
    ck_fails(p2pi_edge_message_read(bytes, 5, &read), P2P_EPROTO, "too short");
}
END_TEST

/*
 * A notice has a rank (4 bytes), a topic and a cause (1 each). An acknowledgement adds a session (4), and a cause
 * that concerns a column adds its length and name. Cutting the notice with "bmi" to 9 bytes loses the last letter.
 */
START_TEST(notices_read_back_or_are_refused)
{
    enum { NODES = 5, NOTICE_BYTES = 6, ACK_BYTES = 10 };
    static const struct {
        p2pi_notice notice;
        const char *message;
    } bad[] = {
        { { .topic = P2PI_TOPIC_STOP, .rank = 5 }, "notice of node 5: expected 0 to 4" },
        { { .topic = P2PI_TOPICS }, "topic 4" },
        { { .topic = P2PI_TOPIC_WITHDRAWAL }, "cause 0" },
        { { .topic = P2PI_TOPIC_WITHDRAWAL, .cause = P2PI_CAUSES }, "cause 11" },
        { { .topic = P2PI_TOPIC_WITHDRAWAL, .cause = P2PI_CAUSE_COLUMN, .column = "a\nb" }, "printable" },
        { { .topic = P2PI_TOPIC_MISSING, .cause = P2PI_CAUSE_FILE }, "cause 5" },
    };
    const p2pi_notice sent = {
        .topic = P2PI_TOPIC_WITHDRAWAL, .rank = 4, .cause = P2PI_CAUSE_FILE, .is_acknowledgement = true, .session = 77
    };
    uint8_t bytes[P2PI_CONTROL_MAX] = { 0 };
    p2pi_notice read;

    ck_assert_uint_eq(p2pi_notice_write(bytes, &sent), ACK_BYTES);
    for (size_t len = 0; len < 12; len++)
        ck_assert_int_eq(p2pi_notice_read(bytes, len, NODES, &read),
                         len == NOTICE_BYTES || len == ACK_BYTES ? P2P_OK : P2P_EPROTO);
    ck_ok(p2pi_notice_read(bytes, ACK_BYTES, NODES, &read));
    ck_assert(read.topic == sent.topic && read.rank == 4 && read.cause == sent.cause);
    ck_assert(read.is_acknowledgement && read.session == 77);
    ck_ok(p2pi_notice_read(bytes, NOTICE_BYTES, NODES, &read));
    ck_assert(!read.is_acknowledgement);
    const p2pi_notice named = {
        .topic = P2PI_TOPIC_WITHDRAWAL, .rank = 4, .cause = P2PI_CAUSE_COLUMN, .column = "bmi"
    };

    ck_ok(p2pi_notice_read(bytes, p2pi_notice_write(bytes, &named), NODES, &read));
    ck_assert_str_eq(read.column, "bmi");
    ck_fails(p2pi_notice_read(bytes, 9, NODES, &read), P2P_EPROTO, "printable");
    for (size_t k = 0; k < sizeof bad / sizeof *bad; k++)
        ck_fails(p2pi_notice_read(bytes, p2pi_notice_write(bytes, &bad[k].notice), NODES, &read), P2P_EPROTO,
                 bad[k].message);
}
END_TEST

START_TEST(refusals_and_byes_read_back)
{
    p2pi_refusal refusal;
    p2pi_bye bye;
    uint8_t bytes[P2PI_CONTROL_MAX];
    size_t len = p2pi_refusal_write(
        bytes, &(p2pi_refusal){ .session = 5, .running = 1, .reason = "no", .later = 1, .left = 7 });

    ck_ok(p2pi_refusal_read(bytes, len, &refusal));
    ck_assert(refusal.session == 5 && refusal.running && refusal.later && strcmp(refusal.reason, "no") == 0);
    ck_assert_uint_eq(refusal.left, 7);
    ck_fails(p2pi_refusal_read(bytes, 4, &refusal), P2P_EPROTO, "too short");
    len = p2pi_bye_write(bytes,
                         &(p2pi_bye){ .end = 3, .status = P2P_EDIVERGED, .reason = "bye", .final = 1, .resets = 0 });
    ck_ok(p2pi_bye_read(bytes, len, &bye));
    ck_assert(bye.end == 3 && bye.final && bye.status == P2P_EDIVERGED && strcmp(bye.reason, "bye") == 0);
    ck_assert(!bye.resets);
    /* A status that addresses the local application neither leaves a node nor is accepted from one. */
    len = p2pi_bye_write(bytes, &(p2pi_bye){ .end = 3, .status = P2P_ECANCELED });
    ck_assert(p2pi_bye_read(bytes, len, &bye) == P2P_OK && bye.status == P2P_EUSER);
    bytes[1] = -P2P_EAGAIN;
    ck_fails(p2pi_bye_read(bytes, len, &bye), P2P_EPROTO, "status -12");
    len = p2pi_bye_write(bytes, &(p2pi_bye){ .end = 3, .resets = 1 });
    ck_ok(p2pi_bye_read(bytes, len, &bye));
    ck_assert(bye.end == 3 && bye.resets && !bye.final && bye.status == P2P_OK && p2pi_bye_is_failure(&bye));
    ck_fails(p2pi_bye_read(bytes, 1, &bye), P2P_EPROTO, "too short");
    bytes[0] = 12; /* no p2p_end has this value */
    ck_fails(p2pi_bye_read(bytes, len, &bye), P2P_EPROTO, "end 12");
}
END_TEST

START_TEST(a_state_prefix_reads_back_and_every_cut_is_refused)
{
    p2pi_state_prefix read;
    uint8_t bytes[P2PI_STATE_PREFIX_BYTES + 1] = { 0 };

    p2pi_state_prefix_write(
        bytes, &(p2pi_state_prefix){ .session = 77, .attempt = 300, .leads = 1, .digest = UINT64_MAX - 1 });
    ck_ok(p2pi_state_prefix_read(bytes, sizeof bytes, &read));
    ck_assert(read.session == 77 && read.attempt == 300 && read.leads == 1);
    ck_assert_uint_eq(read.digest, UINT64_MAX - 1);
    for (size_t cut = 0; cut < P2PI_STATE_PREFIX_BYTES; cut++)
        ck_fails(p2pi_state_prefix_read(bytes, cut, &read), P2P_EPROTO, "too short");
}
END_TEST

START_TEST(a_heartbeat_is_whole_or_empty)
{
    p2pi_heartbeat read;
    uint8_t bytes[P2PI_CONTROL_MAX] = { 0 };
    const size_t len = p2pi_heartbeat_write(bytes, &(p2pi_heartbeat){ .queue = 3, .waits = 1, .work_ms = 70000 });

    ck_ok(p2pi_heartbeat_read(bytes, len, &read));
    ck_assert(read.queue == 3 && read.waits == 1 && read.work_ms == 70000);
    ck_ok(p2pi_heartbeat_read(bytes, 0, &read));
    ck_assert(read.queue == 0 && read.waits == 0 && read.work_ms == 0);
    for (size_t cut = 1; cut < len; cut++)
        ck_fails(p2pi_heartbeat_read(bytes, cut, &read), P2P_EPROTO, "length");
    ck_fails(p2pi_heartbeat_read(bytes, len + 1, &read), P2P_EPROTO, "length");
}
END_TEST

/*
 * An edge needs low < high < nodes and a known state. A standby edge appends its round-trip time, so the length of an
 * ordinary edge is too short for it.
 */
START_TEST(edges_are_checked)
{
    enum { NODES = 4, AT_STATE = 12, UNKNOWN_STATE = 5 };
    p2pi_edge e = { .low = 2, .high = 3, .version = 9, .up = 1, .left = 0 }, read;
    uint8_t bytes[P2PI_CONTROL_MAX];
    size_t len = p2pi_edge_write(bytes, &e);

    ck_ok(p2pi_edge_read(bytes, len, NODES, &read));
    ck_assert(read.low == 2 && read.high == 3 && read.version == 9 && read.up == 1);
    ck_fails(p2pi_edge_read(bytes, len, NODES - 1, &read), P2P_EPROTO, "not an edge between 3 nodes");
    ck_fails(p2pi_edge_read(bytes, len - 1, NODES, &read), P2P_EPROTO, "does not fit");
    ck_ok(p2pi_edge_read(
        bytes, p2pi_edge_write(bytes, &(p2pi_edge){ .low = 2, .high = 3, .version = 9, .up = 0, .left = 2 }), NODES,
        &read));
    ck_assert(read.up == 0 && read.left == 2);
    e.standby_trip = 70000;
    ck_ok(p2pi_edge_read(bytes, p2pi_edge_write(bytes, &e), NODES, &read));
    ck_assert(read.up == 1 && read.left == 0 && read.standby_trip == 70000);
    ck_fails(p2pi_edge_read(bytes, len, NODES, &read), P2P_EPROTO, "edge 2-3");
    bytes[AT_STATE] = UNKNOWN_STATE;
    ck_fails(p2pi_edge_read(bytes, len, NODES, &read), P2P_EPROTO, "edge 2-3");
    e.low = 3;
    len = p2pi_edge_write(bytes, &e);
    ck_fails(p2pi_edge_read(bytes, len, NODES, &read), P2P_EPROTO, "edge 3-3");
}
END_TEST

/*
 * A survey message has its number (7 here) and its kind, and then a distance for each node or the number of a ping.
 */
START_TEST(surveys_are_checked)
{
    enum { NODES = 3 };
    const uint8_t distances[] = { 7, P2PI_SURVEY_DISTANCES, 1, 2, 3 };
    p2pi_survey_message read;

    ck_ok(p2pi_survey_read(distances, sizeof distances, NODES, &read));
    ck_assert(read.number == 7 && read.distances[2] == 3);
    ck_fails(p2pi_survey_read(distances, sizeof distances, NODES - 1, &read), P2P_EPROTO, "expected 4");
    for (size_t cut = 0; cut < sizeof distances; cut++)
        ck_fails(p2pi_survey_read(distances, cut, NODES, &read), P2P_EPROTO, "survey of");
    ck_fails(p2pi_survey_read((uint8_t[]){ 7, P2PI_SURVEY_DISTANCES + 1, 0 }, 3, NODES, &read), P2P_EPROTO, "a ping");
    ck_fails(p2pi_survey_read((uint8_t[]){ 7, P2PI_SURVEY_PING, P2PI_PINGS_MAX }, 3, NODES, &read), P2P_EPROTO,
             "0 to 15");
    ck_ok(p2pi_survey_read((uint8_t[]){ 7, P2PI_SURVEY_ECHO, P2PI_PINGS_MAX }, 3, NODES, &read));
}
END_TEST

/* The receiver's last vector is `lag` rounds older than the sample. */
static int
reads_short(const uint8_t *bytes, size_t len, uint32_t session, int lag, p2pi_header *out)
{
    return p2pi_header_is_short(bytes, len) && p2pi_short_header_read(out, bytes, len) == P2P_OK &&
           p2pi_short_header_complete(out, bytes, session, sample.sequence - (uint64_t)lag,
                                      sample.round - (uint32_t)lag);
}

/*
 * A short header has the round and the sequence number modulo 256, so the receiver can restore them for lags from
 * -128 to 127. Its hash must expose any other lag, another session, a truncation and a flipped bit.
 */
START_TEST(a_short_header_is_read_correctly_or_refused)
{
    uint8_t bytes[P2PI_SHORT_HEADER_MAX + PAYLOAD_BYTES] = { 0 };
    const size_t len = p2pi_short_header_write(&sample, bytes) + sample.payload;
    p2pi_header h;

    for (int lag = -1000; lag < 1000; lag++)
        ck_assert_int_eq(reads_short(bytes, len, sample.session, lag, &h), lag >= -128 && lag < 128);
    ck_assert(reads_short(bytes, len, sample.session, 100, &h));
    ck_assert(h.round == sample.round && h.sequence == sample.sequence && h.sender == 7 &&
              h.payload == PAYLOAD_BYTES);
    ck_assert(h.hop == 1 && h.doublings == 5 && h.number == 2 && h.flags == 0);
    ck_assert(h.end_count == 9 && h.stop == P2PI_NEVER);
    ck_assert(!reads_short(bytes, len, sample.session + 1, 0, &h));
    for (size_t cut = 0; cut < len; cut++)
        ck_assert(!reads_short(bytes, cut, sample.session, 0, &h));
    for (size_t bit = 0; bit < 8 * (len - sample.payload); bit++) {
        bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
        ck_assert(!reads_short(bytes, len, sample.session, 0, &h));
        bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
    }
}
END_TEST

/* Control messages carry their numbers in full, so any lag is fine. A HELLO always needs the full header. */
START_TEST(a_short_control_header_needs_only_the_session)
{
    p2pi_header sent = sample, h;
    uint8_t bytes[P2PI_SHORT_HEADER_MAX + PAYLOAD_BYTES] = { 0 };
    size_t len;

    sent.kind = P2PI_HEARTBEAT;
    sent.stop = 0;
    len = p2pi_short_header_write(&sent, bytes) + sent.payload;
    ck_assert(reads_short(bytes, len, sent.session, 100000, &h));
    ck_assert(h.kind == P2PI_HEARTBEAT && h.round == sent.round && h.sequence == sent.sequence && h.stop == 0);
    ck_assert(!reads_short(bytes, len, sent.session + 1, 0, &h));
    for (size_t bit = 0; bit < 8 * (len - sent.payload); bit++) {
        bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
        ck_assert(!reads_short(bytes, len, sent.session, 0, &h));
        bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
    }
    sent.kind = P2PI_HELLO;
    ck_assert(!p2pi_short_header_fits(&sent, 0));
    ck_fails(p2pi_short_header_read(&h, bytes, p2pi_short_header_write(&sent, bytes)), P2P_EPROTO, "invalid short");
}
END_TEST

/*
 * The usual header has a marker byte, 2 bytes of hash, 2 of counters, and 1 for a sender below 128. A vector may use
 * a short header only soon after the previous one, whose round is the second argument of p2pi_short_header_fits.
 */
START_TEST(a_short_header_has_6_to_41_bytes)
{
    const p2pi_header usual = { .kind = P2PI_DATA, .sender = 127, .round = 1000, .payload = 19, .stop = P2PI_NEVER };
    const p2pi_header longest = { .kind = P2PI_CHECK,
                                  .sender = UINT32_MAX,
                                  .round = UINT32_MAX,
                                  .hop = 255,
                                  .doublings = 255,
                                  .number = 65535,
                                  .sequence = UINT64_MAX,
                                  .end_count = UINT32_MAX,
                                  .stop = P2PI_NEVER - 1 };
    uint8_t bytes[P2PI_SHORT_HEADER_MAX];
    p2pi_header h;

    ck_assert_uint_eq(p2pi_short_header_write(&usual, bytes), 6);
    ck_assert_uint_eq(p2pi_short_header_write(&longest, bytes), sizeof bytes);
    ck_ok(p2pi_short_header_read(&h, bytes, sizeof bytes));
    ck_assert(h.sender == UINT32_MAX && h.number == 65535 && h.sequence == UINT64_MAX && h.stop == P2PI_NEVER - 1);
    ck_assert(p2pi_short_header_fits(&usual, 999) && !p2pi_short_header_fits(&usual, 900));
    ck_assert(!p2pi_short_header_fits(&usual, P2PI_NEVER) && p2pi_short_header_fits(&sample, sample.round));
}
END_TEST

Suite *
header_suite(void)
{
    Suite *suite = suite_create("header");
    TCase *tc = tcase_create("bytes");

    tcase_add_test(tc, header_reads_back);
    tcase_add_test(tc, header_has_its_layout);
    tcase_add_loop_test(tc, bad_headers_are_refused, 0, 8);
    tcase_add_loop_test(tc, the_handshake_of_another_protocol_is_read, 0, 2);
    tcase_add_loop_test(tc, damaged_headers_are_refused, 0, P2PI_HEADER_BYTES);
    tcase_add_loop_test(tc, truncated_headers_are_refused, 0, P2PI_HEADER_BYTES);
    tcase_add_test(tc, every_kind_has_a_name);
    tcase_add_test(tc, agreement_reads_back_and_every_cut_is_refused);
    tcase_add_test(tc, welcome_reads_back_and_every_cut_is_refused);
    tcase_add_test(tc, reasons_are_cleaned);
    tcase_add_test(tc, notices_read_back_or_are_refused);
    tcase_add_test(tc, refusals_and_byes_read_back);
    tcase_add_test(tc, a_state_prefix_reads_back_and_every_cut_is_refused);
    tcase_add_test(tc, a_heartbeat_is_whole_or_empty);
    tcase_add_test(tc, edges_are_checked);
    tcase_add_test(tc, surveys_are_checked);
    tcase_add_test(tc, a_short_header_is_read_correctly_or_refused);
    tcase_add_test(tc, a_short_control_header_needs_only_the_session);
    tcase_add_test(tc, a_short_header_has_6_to_41_bytes);
    suite_add_tcase(suite, tc);
    return suite;
}
