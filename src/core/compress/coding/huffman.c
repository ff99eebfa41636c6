/* Huffman tree construction with deterministic tie-breaking, canonical code assignment, and the decoding table. */
#include "core/compress/coding/huffman.h"

#include "core/compress/kernels/byte_symbols.h"

/* Shell sort with the gaps 1, 4, 13, ..., which is fast enough for at most P2PI_ALPHABET keys. */
static void
sort_keys(uint64_t *key, size_t n)
{
    size_t gap = 1;

    while (gap < n / 3)
        gap = 3 * gap + 1;
    for (; gap > 0; gap /= 3)
        for (size_t i = gap; i < n; i++) {
            uint64_t moved = key[i];
            size_t j = i;

            for (; j >= gap && key[j - gap] > moved; j -= gap)
                key[j] = key[j - gap];
            key[j] = moved;
        }
}

/* State of the two-queue Huffman algorithm. The leaves are sorted by (count, symbol), and the internal ("joined")
 * nodes are created in ascending order of count, so the lightest node is always at the head of one queue. */
typedef struct {
    uint64_t leaf[P2PI_ALPHABET];       /* count << 16 | symbol */
    uint64_t joined[P2PI_ALPHABET];     /* counts */
    uint16_t parent[2 * P2PI_ALPHABET]; /* of leaves by place, then of joined nodes: a place among the joined */
    size_t leaves, next_leaf, made, next_joined;
} tree;

/*
 * Removes the lighter head of the two sorted queues (leaves and joined nodes), attaches it to the node being made,
 * and returns its count. A leaf wins ties, and stores its count above its low 16 bits.
 */
static uint64_t
take_smallest(tree *t)
{
    uint64_t count;

    if (t->next_leaf < t->leaves &&
        (t->next_joined == t->made || t->leaf[t->next_leaf] >> 16 <= t->joined[t->next_joined])) {
        t->parent[t->next_leaf] = (uint16_t)t->made;
        count = t->leaf[t->next_leaf++] >> 16;
    } else {
        t->parent[P2PI_ALPHABET + t->next_joined] = (uint16_t)t->made;
        count = t->joined[t->next_joined++];
    }
    return count;
}

/* Computes the code lengths and returns the longest. The counts are first halved `halvings` times, rounding up, which
 * flattens the tree and lets the caller limit the length. */
static unsigned
build(tree *t, const uint32_t *count, size_t alphabet, unsigned halvings, uint8_t *length)
{
    uint16_t depth[P2PI_ALPHABET];
    unsigned longest = 0;

    t->leaves = t->next_leaf = t->made = t->next_joined = 0;
    for (size_t s = 0; s < alphabet; s++) {
        uint64_t c = count[s];

        /* (c + 1) >> 1, halvings times over */
        if (c > 0)
            t->leaf[t->leaves++] = ((c + (UINT64_C(1) << halvings) - 1) >> halvings) << 16 | s;
    }
    if (t->leaves == 1) {
        length[t->leaf[0] & 0xFFFF] = 1;
        return 1;
    }
    sort_keys(t->leaf, t->leaves);
    while (t->made < t->leaves - 1) {
        uint64_t sum = take_smallest(t);

        sum += take_smallest(t);
        t->joined[t->made++] = sum;
    }
    depth[t->made - 1] = 0;
    for (size_t i = t->made - 1; i-- > 0;)
        depth[i] = (uint16_t)(depth[t->parent[P2PI_ALPHABET + i]] + 1);
    for (size_t i = 0; i < t->leaves; i++) {
        unsigned l = depth[t->parent[i]] + 1u;

        length[t->leaf[i] & 0xFFFF] = (uint8_t)(l > UINT8_MAX ? UINT8_MAX : l);
        longest = l > longest ? l : longest;
    }
    return longest;
}

void
p2pi_huffman_lengths(const uint32_t *count, size_t alphabet, uint8_t *length)
{
    tree t;
    unsigned halvings = 0;

    memset(length, 0, alphabet);
    while (build(&t, count, alphabet, halvings, length) > P2PI_HUFFMAN_LONGEST)
        halvings++;
}

/* The first code of every length, codes increasing by (length, symbol). Returns what is left of the code space in
 * units of 2^-15: 0 for a complete code, negative for too many codes. */
static long
first_codes(const uint8_t *length, size_t alphabet, uint32_t first[P2PI_HUFFMAN_LONGEST + 2])
{
    uint32_t used[P2PI_HUFFMAN_LONGEST + 1] = { 0 };
    long left = 1l << P2PI_HUFFMAN_LONGEST;

    for (size_t s = 0; s < alphabet; s++)
        used[length[s]]++;
    first[1] = 0;
    for (unsigned l = 1; l <= P2PI_HUFFMAN_LONGEST; l++) {
        first[l + 1] = (first[l] + used[l]) << 1;
        left -= (long)used[l] << (P2PI_HUFFMAN_LONGEST - l);
    }
    return left;
}

static uint32_t
reverse_bits(uint32_t code, unsigned length)
{
    uint32_t r = 0;

    for (unsigned i = 0; i < length; i++)
        r |= (code >> i & 1) << (length - 1 - i);
    return r;
}

void
p2pi_huffman_encoder_fill(p2pi_huffman_encoder *e, size_t alphabet)
{
    uint32_t next[P2PI_HUFFMAN_LONGEST + 2];

    first_codes(e->length, alphabet, next);
    e->longest = p2pi_bytes_largest(e->length, alphabet);
    for (size_t s = 0; s < alphabet; s++)
        if (e->length[s] > 0)
            e->bits[s] = (uint16_t)reverse_bits(next[e->length[s]]++, e->length[s]);
}

bool
p2pi_huffman_decoder_fill(p2pi_huffman_decoder *d, const uint8_t *length, size_t alphabet)
{
    uint32_t next[P2PI_HUFFMAN_LONGEST + 2];
    long left = first_codes(length, alphabet, next);
    size_t used = 0;

    d->longest = p2pi_bytes_largest(length, alphabet);
    for (size_t s = 0; s < alphabet; s++)
        used += length[s] > 0;
    const bool has_one_code = used == 1 && d->longest == 1;
    if (alphabet == 0 || length[alphabet - 1] == 0 || (left != 0 && !has_one_code))
        return false;
    /* The table for one more bit is two copies of the table, and the codes of that length. */
    d->table[0] = 0;
    for (unsigned l = 1; l <= d->longest; l++) {
        memcpy(d->table + (1u << (l - 1)), d->table, sizeof *d->table << (l - 1));
        for (size_t s = 0; s < alphabet; s++)
            if (length[s] == l)
                d->table[reverse_bits(next[l]++, l)] = (uint16_t)(l << P2PI_HUFFMAN_SYMBOL_BITS | s);
    }
    return true;
}

/* Groups of codes that certainly fit a word share one store. */
void
p2pi_huffman_write(const p2pi_huffman_encoder *e, p2pi_bit_writer *w, const uint32_t *symbol, size_t n)
{
    size_t group = P2PI_BITS_ONCE / e->longest;

    for (size_t i = 0; i < n; i += group) {
        size_t end = n - i < group ? n : i + group;
        uint64_t word = 0;
        unsigned fill = 0;

        for (size_t j = i; j < end; j++) {
            word |= (uint64_t)e->bits[symbol[j]] << fill;
            fill += e->length[symbol[j]];
        }
        p2pi_put_bits(w, word, fill);
    }
}

/* An invalid code word has the table entry 0, and so consumes no bits. It is detected after the loop, from the
 * shortest length seen. */
bool
p2pi_huffman_read(const p2pi_huffman_decoder *d, p2pi_bit_reader *r, size_t n, uint32_t *symbol)
{
    const uint64_t mask = (UINT64_C(1) << d->longest) - 1;
    size_t group = P2PI_BITS_ONCE / d->longest;
    unsigned shortest = P2PI_HUFFMAN_LONGEST;

    for (size_t i = 0; i < n; i += group) {
        size_t end = n - i < group ? n : i + group;
        uint64_t word = p2pi_peek_bits(r);

        for (size_t j = i; j < end; j++) {
            unsigned entry = d->table[word & mask], length = entry >> P2PI_HUFFMAN_SYMBOL_BITS;

            symbol[j] = entry & (P2PI_ALPHABET - 1);
            word >>= length;
            r->at += length;
            shortest = length < shortest ? length : shortest;
        }
    }
    return shortest > 0;
}
