/* The numbered stream of zmq_lanes.h between two ends, whose connections are queues that the test empties at will. */
#include "core/transport/zmq/zmq_lanes.h"
#include "core/transport/zmq/zmq_socket.h"
#include "runner.h"

#include <p2popt/random.h>
#include <stdio.h>

enum { LIMIT = 1 << 20 };

typedef struct {
    p2pi_lanes lanes;
    void *sockets[P2PI_NO_LANE];
    uint32_t sent, got; /* each message is its own number */
    unsigned frames;    /* received */
} stream_end;

static void *context;
static stream_end ends[2];

static uint32_t
below(p2p_random *r, size_t end)
{
    uint32_t word;

    p2p_random_words(r, 1, &word);
    return word % (uint32_t)end;
}

/* Connection c is the dialled one of end c, and the accepted one of the other end. */
static p2pi_lane_id
lane_of(int end, int c)
{
    return end == c ? P2PI_LANE_DIALLED : P2PI_LANE_ACCEPTED;
}

static void
connect_ends(int c)
{
    static unsigned serial;
    char name[32];

    snprintf(name, sizeof name, "inproc://%u", serial++);
    for (int end = 0; end < 2; end++) {
        void *socket = ends[end].sockets[lane_of(end, c)] = zmq_socket(context, ZMQ_PAIR);

        ck_assert(p2pi_zmq_set(socket, ZMQ_LINGER, 0) && p2pi_zmq_set(socket, ZMQ_SNDHWM, 0));
        ck_assert_int_eq((end == 0 ? zmq_bind : zmq_connect)(socket, name), 0);
    }
    for (int end = 0; end < 2; end++) {
        const p2pi_lane_id k = lane_of(end, c);

        ends[end].lanes.of[k].heard = (p2pi_introduction){ 0 };
        p2pi_lanes_open(&ends[end].lanes, k, ends[end].sockets[k], NULL, false);
        p2pi_lanes_flush(&ends[end].lanes);
    }
}

/* The frames in transit are lost. */
static void
disconnect_ends(int c)
{
    for (int end = 0; end < 2; end++) {
        zmq_close(ends[end].sockets[lane_of(end, c)]);
        p2pi_lanes_close(&ends[end].lanes, lane_of(end, c));
        p2pi_lanes_flush(&ends[end].lanes);
    }
}

static void
open_ends(void)
{
    context = zmq_ctx_new();
    memset(ends, 0, sizeof ends);
    for (int end = 0; end < 2; end++)
        p2pi_lanes_init(&ends[end].lanes);
    connect_ends(0);
    connect_ends(1);
}

static void
close_ends(void)
{
    disconnect_ends(0);
    disconnect_ends(1);
    zmq_ctx_term(context);
    for (int end = 0; end < 2; end++)
        p2pi_lanes_reset(&ends[end].lanes);
}

static void
send_next(stream_end *e)
{
    p2pi_zmq_packet packet;

    zmq_msg_init_size(&packet.message, sizeof e->sent);
    packet.base = (p2pi_packet){ memcpy(zmq_msg_data(&packet.message), &e->sent, sizeof e->sent), sizeof e->sent };
    ck_assert(p2pi_lanes_send(&e->lanes, &packet, LIMIT));
    zmq_msg_close(&packet.message);
    e->sent++;
}

/* Returns false if the lane has no frame. A message must be the next one. */
static bool
receive_frame(stream_end *e, p2pi_lane_id k)
{
    uint8_t frame[64];
    const int len = zmq_recv(e->sockets[k], frame, sizeof frame, ZMQ_DONTWAIT);
    p2pi_lane_head head;

    if (len < 0)
        return false;
    const size_t start = p2pi_lane_head_read(&head, frame, (size_t)len);
    const p2pi_heard heard = p2pi_lanes_hear(&e->lanes, &e->lanes.of[k].heard, &head);

    ck_assert(start > 0 && heard <= P2PI_HEARD_NOTHING);
    if (heard == P2PI_HEARD_NEXT) {
        ck_assert_mem_eq(frame + start, &e->got, sizeof e->got);
        e->got++;
    }
    e->frames++;
    p2pi_lanes_flush(&e->lanes);
    return true;
}

static void
receive_everything(void)
{
    for (bool has_more = true; has_more;) {
        has_more = false;
        for (int i = 0; i < 4; i++)
            has_more |= receive_frame(&ends[i / 2], i % 2 ? P2PI_LANE_ACCEPTED : P2PI_LANE_DIALLED);
    }
}

/* The ends send, read and change their ways at random, and now and then a connection is replaced. */
START_TEST(messages_arrive_once_and_in_order)
{
    p2p_random r = p2p_random_open((uint64_t)_i, 0, 0, P2P_STREAM_INIT);

    open_ends();
    for (int step = 1; step <= 2000; step++) {
        stream_end *e = &ends[below(&r, 2)];
        const p2pi_lane_id k = below(&r, 2) ? P2PI_LANE_DIALLED : P2PI_LANE_ACCEPTED;
        const uint64_t action = below(&r, 20);

        if (action < 5)
            send_next(e);
        else if (action == 5)
            e->lanes.copy_limit = below(&r, 20);
        else if (action == 6)
            e->lanes.preferred = k;
        else if (action == 7)
            p2pi_lanes_suspect(&e->lanes, k);
        else
            receive_frame(e, k);
        if (step % 100 == 0) {
            disconnect_ends(k == P2PI_LANE_DIALLED);
            connect_ends(k == P2PI_LANE_DIALLED);
        } else if (step % 100 == 50)
            receive_everything();
    }
    receive_everything();
    ck_assert(ends[0].got == ends[1].sent && ends[1].got == ends[0].sent);
    close_ends();
}
END_TEST

/* The way is held up, as by a lost packet. Only a copy (_i) lets the message arrive meanwhile, and then only once. */
START_TEST(a_copy_overtakes_a_stalled_connection)
{
    open_ends();
    receive_everything();
    ends[0].lanes.copy_limit = _i ? P2PI_SEGMENT_BYTES : 0;
    send_next(&ends[0]);
    while (receive_frame(&ends[1], P2PI_LANE_DIALLED))
        continue;
    ck_assert_uint_eq(ends[1].got, (unsigned)_i);
    receive_everything();
    ck_assert_uint_eq(ends[1].got, 1);
    close_ends();
}
END_TEST

/* An outage ends both connections before the message has arrived. The third could be the fault of the message. */
START_TEST(a_message_survives_two_outages)
{
    open_ends();
    receive_everything();
    send_next(&ends[0]);
    for (int outage = 0; outage < _i; outage++) {
        disconnect_ends(0);
        disconnect_ends(1);
        connect_ends(0);
        connect_ends(1);
    }
    receive_everything();
    ck_assert_uint_eq(ends[1].got, _i < 3);
    ck_assert(ends[0].lanes.has_given_up == (_i == 3));
    close_ends();
}
END_TEST

/* The receiver has no messages that could carry its acknowledgements. */
START_TEST(a_silent_receiver_acknowledges_in_time)
{
    open_ends();
    for (int k = 0; k < 10 * P2PI_KEPT_MAX; k++) {
        send_next(&ends[0]);
        receive_everything();
        ck_assert_uint_lt(ends[0].lanes.end - ends[0].lanes.acknowledged, P2PI_KEPT_MAX / 2);
    }
    ck_assert_uint_lt(ends[0].frames, ends[0].sent / 16);
    close_ends();
}
END_TEST

/* The client sees no duplicates, so its rate limit cannot count them. */
START_TEST(endless_duplicates_are_reported)
{
    const p2pi_lane_head head = { .kind = P2PI_HEAD_SHORT, .introduces = true, .sender = 1 };
    p2pi_introduction on = { 0 };
    unsigned count = 0;

    open_ends();
    while (p2pi_lanes_hear(&ends[0].lanes, &on, &head) != P2PI_HEARD_SURPLUS)
        ck_assert_uint_lt(count++, 10000);
    ck_assert_uint_gt(count, P2PI_KEPT_MAX);
    close_ends();
}
END_TEST

static uint64_t
number_near(p2p_random *r, uint64_t number)
{
    return below(r, 8) == 0 ? UINT64_MAX - below(r, 2) : number + below(r, 5) - 2;
}

/*
 * End 1 forges numbers, acknowledgements and incarnations. That may lose its own messages, but end 0 must keep a
 * consistent and limited window, and serve the next honest process at the other end.
 */
START_TEST(forged_heads_leave_the_window_intact)
{
    p2p_random r = p2p_random_open((uint64_t)_i, 0, 0, P2P_STREAM_INIT);
    p2pi_lanes *lanes = &ends[0].lanes;

    open_ends();
    for (int step = 0; step < 2000; step++) {
        p2pi_lane_head head = { .kind = (p2pi_head_kind)below(&r, P2PI_HEAD_EMPTY + 1) };

        head.introduces = below(&r, 8) == 0;
        head.skips = below(&r, 4) == 0;
        head.sender = below(&r, 8) == 0 ? below(&r, 4) : ends[1].lanes.incarnation;
        head.addressee = below(&r, 8) == 0 ? below(&r, 4) : lanes->incarnation;
        head.number = number_near(&r, lanes->sources[0].expected);
        head.acknowledgement = number_near(&r, below(&r, 2) ? lanes->first : lanes->end);
        send_next(&ends[0]);
        p2pi_lanes_hear(lanes, &lanes->of[below(&r, 2)].heard, &head);
        p2pi_lanes_flush(lanes);
        ck_assert(lanes->acknowledged <= lanes->first && lanes->first <= lanes->end && lanes->end == ends[0].sent);
        ck_assert_uint_le(lanes->end - lanes->first, P2PI_KEPT_MAX);
        ck_assert_uint_eq(lanes->kept_bytes, (lanes->end - lanes->first) * sizeof ends[0].sent);
    }
    disconnect_ends(0);
    disconnect_ends(1);
    ends[1] = (stream_end){ .got = ends[0].sent };
    p2pi_lanes_init(&ends[1].lanes);
    connect_ends(0);
    connect_ends(1);
    receive_everything();
    for (int end = 0; end < 2; end++)
        send_next(&ends[end]);
    receive_everything();
    ck_assert(ends[0].got == ends[1].sent && ends[1].got == ends[0].sent);
    close_ends();
}
END_TEST

/* Random bytes are either refused, or written back as they were. */
START_TEST(a_head_has_one_encoding)
{
    p2p_random r = p2p_random_open(1, 0, 0, P2P_STREAM_INIT);
    unsigned valid = 0;

    for (int k = 0; k < 20000; k++) {
        uint8_t bytes[P2PI_LANE_HEAD_MAX + 1], copy[P2PI_LANE_HEAD_MAX];
        const size_t len = below(&r, sizeof bytes + 1);
        p2pi_lane_head head;

        for (size_t i = 0; i < sizeof bytes; i++)
            bytes[i] = (uint8_t)below(&r, i == 0 ? 40 : 256);
        const size_t start = p2pi_lane_head_read(&head, bytes, len);

        if (start > 0 && ++valid)
            ck_assert(p2pi_lane_head_write(copy, &head) == start && memcmp(copy, bytes, start) == 0);
    }
    ck_assert_uint_gt(valid, 1000);
}
END_TEST

Suite *
zmq_lanes_suite(void)
{
    Suite *suite = suite_create("zmq_lanes");
    TCase *tc = tcase_create("stream");

    tcase_add_loop_test(tc, messages_arrive_once_and_in_order, 0, 20);
    tcase_add_loop_test(tc, a_copy_overtakes_a_stalled_connection, 0, 2);
    tcase_add_loop_test(tc, a_message_survives_two_outages, 1, 4);
    tcase_add_test(tc, a_silent_receiver_acknowledges_in_time);
    tcase_add_test(tc, endless_duplicates_are_reported);
    tcase_add_loop_test(tc, forged_heads_leave_the_window_intact, 0, 10);
    tcase_add_test(tc, a_head_has_one_encoding);
    suite_add_tcase(suite, tc);
    return suite;
}
