#include "wire/sum_message.h"

#include "base/cursor.h"

size_t
p2pi_sum_message_size(const p2pi_sum_message *m)
{
    const size_t status = P2PI_SUM_PREFIX_MAX - sizeof m->tag;

    if (m->form == P2PI_SUM_STATUS)
        return status;
    return status + (m->form == P2PI_SUM_SHARE ? sizeof m->tag : sizeof m->result) + m->len;
}

void
p2pi_sum_message_write(uint8_t *out, const p2pi_sum_message *m)
{
    p2pi_writer w = p2pi_writer_of(out, p2pi_sum_message_size(m));

    p2pi_write_uint(&w, m->form, 1);
    p2pi_write_uint(&w, m->serial, 4);
    p2pi_write_uint(&w, m->echo, 4);
    p2pi_write_uint(&w, m->number, 4);
    p2pi_write_uint(&w, m->oldest, 4);
    p2pi_write_bytes(&w, m->history, sizeof m->history);
    p2pi_write_bytes(&w, m->key, sizeof m->key);
    p2pi_write_bytes(&w, m->held, sizeof m->held);
    if (m->form == P2PI_SUM_SHARE)
        p2pi_write_bytes(&w, m->tag, sizeof m->tag);
    if (m->form == P2PI_SUM_RESULT)
        p2pi_write_uint(&w, m->result, 4);
    if (m->form != P2PI_SUM_STATUS)
        p2pi_write_bytes(&w, m->entries, m->len);
}

static void
read_hash(p2pi_reader *r, uint8_t out[P2PI_SUM_HASH_BYTES])
{
    const uint8_t *bytes = p2pi_read_bytes(r, P2PI_SUM_HASH_BYTES);

    if (bytes != NULL)
        memcpy(out, bytes, P2PI_SUM_HASH_BYTES);
}

p2p_status
p2pi_sum_message_read(const uint8_t *bytes, size_t len, p2pi_sum_message *out)
{
    p2pi_reader r = p2pi_reader_of(bytes, len);
    const uint64_t form = p2pi_read_uint(&r, 1);

    *out = (p2pi_sum_message){ .form = (p2pi_sum_form)form };
    out->serial = (uint32_t)p2pi_read_uint(&r, 4);
    out->echo = (uint32_t)p2pi_read_uint(&r, 4);
    out->number = (uint32_t)p2pi_read_uint(&r, 4);
    out->oldest = (uint32_t)p2pi_read_uint(&r, 4);
    read_hash(&r, out->history);
    read_hash(&r, out->key);
    read_hash(&r, out->held);
    if (form == P2PI_SUM_SHARE)
        read_hash(&r, out->tag);
    if (form == P2PI_SUM_RESULT)
        out->result = (uint32_t)p2pi_read_uint(&r, 4);
    out->entries = r.at;
    out->len = p2pi_reader_left(&r);
    if (r.failed || form > P2PI_SUM_RESULT || out->oldest > out->number || out->len % 8 != 0 ||
        (out->len == 0) != (form == P2PI_SUM_STATUS))
        return p2p_fail(P2P_EPROTO, "sum: %zu bytes of an unknown form", len);
    return P2P_OK;
}
