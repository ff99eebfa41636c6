#include "core/node/agreement/check_message.h"

#include "core/wire/leb128.h"

_Static_assert(sizeof(p2pi_evidence) == 7 * sizeof(double), "the evidence has no padding");

static void
write_time(p2pi_writer *w, uint64_t time)
{
    p2pi_write_leb128(w, time >> 32);
    p2pi_write_leb128(w, time & UINT32_MAX);
}

static uint32_t
read_number(p2pi_reader *r)
{
    return (uint32_t)p2pi_read_leb128(r, UINT32_MAX);
}

static uint64_t
read_time(p2pi_reader *r)
{
    const uint64_t round = read_number(r);

    return round << 32 | read_number(r);
}

static void
write_schedule(p2pi_writer *w, const p2pi_check_schedule *p, const p2pi_findings *f)
{
    write_time(w, p->previous);
    p2pi_write_double(w, p->bound);
    p2pi_write_double(w, p->value);
    p2pi_write_leb128(w, p->nodes);
    p2pi_write_leb128(w, p->parent);
    p2pi_write_leb128(w, p->countdown);
    p2pi_write_double(w, f->figure);
    p2pi_write_double(w, f->goal);
    p2pi_write_double(w, f->duality_gap);
    p2pi_write_leb128(w, f->measure);
    p2pi_write_leb128(w, f->block);
    p2pi_write_leb128(w, f->unsolved);
}

static void
read_schedule(p2pi_reader *r, p2pi_check_schedule *p, p2pi_findings *f)
{
    p->previous = read_time(r);
    p->bound = p2pi_read_double(r);
    p->value = p2pi_read_double(r);
    p->nodes = read_number(r);
    p->parent = read_number(r);
    p->countdown = read_number(r);
    f->figure = p2pi_read_double(r);
    f->goal = p2pi_read_double(r);
    f->duality_gap = p2pi_read_double(r);
    f->measure = read_number(r);
    f->block = read_number(r);
    f->unsolved = p2pi_read_leb128(r, UINT64_MAX);
}

size_t
p2pi_check_message_write(uint8_t out[P2PI_CHECK_MESSAGE_MAX], const p2pi_check_message *m)
{
    p2pi_writer w = p2pi_writer_of(out, P2PI_CHECK_MESSAGE_MAX);

    p2pi_write_leb128(&w, m->wave);
    write_time(&w, m->sent);
    write_time(&w, m->schedule.made);
    p2pi_write_leb128(&w, m->schedule.leader);
    if (m->wave == P2PI_WAVE_SCHEDULE)
        write_schedule(&w, &m->schedule, &m->findings);
    else if (m->wave != P2PI_WAVE_POINT)
        p2pi_write_leb128(&w, m->nodes);
    if (m->wave == P2PI_WAVE_GRADIENTS)
        p2pi_write_bytes(&w, &m->evidence, sizeof m->evidence);
    return (size_t)(w.at - out);
}

size_t
p2pi_check_message_read(const uint8_t *bytes, size_t len, p2pi_check_message *out)
{
    p2pi_reader r = p2pi_reader_of(bytes, len);
    const uint8_t *evidence;

    *out = (p2pi_check_message){ .wave = (uint32_t)p2pi_read_leb128(&r, P2PI_WAVE_GRADIENTS) };
    out->sent = read_time(&r);
    out->schedule.made = read_time(&r);
    out->schedule.leader = read_number(&r);
    if (out->wave == P2PI_WAVE_SCHEDULE)
        read_schedule(&r, &out->schedule, &out->findings);
    else if (out->wave != P2PI_WAVE_POINT)
        out->nodes = read_number(&r);
    if (out->wave == P2PI_WAVE_GRADIENTS && (evidence = p2pi_read_bytes(&r, sizeof out->evidence)) != NULL)
        memcpy(&out->evidence, evidence, sizeof out->evidence);
    return r.failed || out->wave == P2PI_NO_WAVE ? 0 : (size_t)(r.at - bytes);
}
