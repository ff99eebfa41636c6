/* Exchanges peer records through an all-gather of bytes. */
#include "start/launch/gather.h"

#include "core/base/fail.h"
#include "core/swarm/peer_record_text.h"
#include "start/launch/launcher.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* One rank's contribution. The note, which holds rank 0's settings, is sent later and authenticated by its hash. */
typedef struct {
    char place[32]; /* "p2popt RANK/NODES" */
    char record[P2PI_PEER_RECORD_TEXT];
    uint8_t note_length[2]; /* little-endian */
    uint8_t note_hash[crypto_generichash_BYTES];
    uint8_t mac[crypto_auth_BYTES]; /* zeros without a secret */
} rank_record;

static_assert(P2PI_NOTE_SIZE <= UINT16_MAX, "the length of a note has two bytes");

static void
write_place(rank_record *r, size_t rank, size_t nodes)
{
    snprintf(r->place, sizeof r->place, "p2popt %u/%u", (unsigned)rank, (unsigned)nodes);
}

static void
write_mac(rank_record *r, const char *secret)
{
    static const char purpose[] = "p2popt: cards of an all-gather";
    uint8_t key[crypto_auth_KEYBYTES];

    memset(r->mac, 0, sizeof r->mac);
    if (secret == NULL)
        return;
    crypto_generichash(key, sizeof key, (const uint8_t *)secret, strlen(secret), (const uint8_t *)purpose,
                       sizeof purpose);
    crypto_auth(r->mac, (const uint8_t *)r, offsetof(rank_record, mac), key);
    sodium_memzero(key, sizeof key);
}

static p2p_status
read_record(const rank_record *r, size_t rank, size_t nodes, const char *secret, p2p_peer *record)
{
    rank_record expected = *r;

    write_place(&expected, rank, nodes);
    if (memcmp(expected.place, r->place, sizeof r->place) != 0)
        return p2p_fail(
            P2P_EPROTO,
            "the all-gather did not return the peer record of rank %zu of %zu: expected the records in rank order",
            rank, nodes);
    write_mac(&expected, secret);
    if (sodium_memcmp(expected.mac, r->mac, sizeof r->mac) != 0)
        return p2p_fail(P2P_EREFUSED,
                        "the peer record of rank %zu is not authentic: expected the same P2POPT_SECRET at all ranks",
                        rank);
    if (p2pi_peer_record_parse(record, r->record, strnlen(r->record, sizeof r->record)) != P2P_OK)
        return p2pi_fail_context(P2P_EPROTO, "rank %zu", rank);
    return P2P_OK;
}

/*
 * Distribute the settings of rank 0 (the note) by a second all-gather, and verify them against the hash in its record
 * `first`.
 */
static p2p_status
broadcast_note(const p2pi_launch_group *group, const rank_record *first, char note[P2PI_NOTE_SIZE])
{
    const size_t length = first->note_length[0] | (size_t)first->note_length[1] << 8;
    uint8_t hash[sizeof first->note_hash], *all;
    p2p_status st;

    if (length == 0)
        return P2P_OK;
    if (length >= P2PI_NOTE_SIZE)
        return p2p_fail(P2P_EPROTO, "rank 0 announces %zu bytes of settings: expected fewer", length);
    if ((all = calloc(group->nodes, length)) == NULL)
        return p2pi_fail_memory("launch", group->nodes * length);
    if (group->rank != 0)
        memset(note, 0, length + 1);
    st = P2PI_CALLBACK(group->gather(group->user, note, length, all));
    crypto_generichash(hash, sizeof hash, all, length, NULL, 0);
    if (st == P2P_OK && memcmp(hash, first->note_hash, sizeof hash) != 0)
        st = p2p_fail(P2P_EREFUSED, "the settings of rank 0 were altered in transit");
    if (st == P2P_OK)
        memcpy(note, all, length);
    free(all);
    return st;
}

/* Collect every rank's peer record in `records`, and copy the text `note` from rank 0 to the others. */
p2p_status
p2pi_gather_peer_records(const p2pi_launch_group *group, const p2p_peer *own, char note[P2PI_NOTE_SIZE],
                         p2p_peer *records)
{
    const size_t length = strlen(note);
    rank_record mine = { .note_length = { length & 255, (length >> 8) & 255 } }, *all;
    const char *secret;
    p2p_status st;

    P2P_TRY(p2pi_launcher_secret(&secret));
    if ((all = calloc(group->nodes, sizeof *all)) == NULL)
        return p2pi_fail_memory("launch", group->nodes * sizeof *all);
    write_place(&mine, group->rank, group->nodes);
    p2pi_peer_record_format(own, mine.record);
    crypto_generichash(mine.note_hash, sizeof mine.note_hash, (const uint8_t *)note, length, NULL, 0);
    write_mac(&mine, secret);
    st = P2PI_CALLBACK(group->gather(group->user, &mine, sizeof mine, all));
    for (size_t rank = 0; st == P2P_OK && rank < group->nodes; rank++)
        st = read_record(&all[rank], rank, group->nodes, secret, &records[rank]);
    if (st == P2P_OK && memcmp(&all[group->rank], &mine, sizeof mine) != 0)
        st = p2p_fail(
            P2P_EPROTO,
            "the all-gather returned a different peer record for this rank: expected one process for rank %zu",
            group->rank);
    if (st == P2P_OK)
        st = broadcast_note(group, &all[0], note);
    free(all);
    return st;
}
