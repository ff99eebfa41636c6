/*
 * The payload of a SUM message (node/agreement/sums.h). Numbers are little-endian.
 *
 *     form (1), serial (4), echo (4), number (4), oldest (4), history (32), key (32), held (32)
 *     a share:  tag (32), the fixed-point numbers
 *     a result: its number (4), the sums (8 each)
 */
#ifndef P2PI_SUM_MESSAGE_H
#define P2PI_SUM_MESSAGE_H

#include <p2popt/status.h>
#include <stddef.h>
#include <stdint.h>

enum { P2PI_SUM_HASH_BYTES = 32, P2PI_SUM_PREFIX_MAX = 17 + 4 * P2PI_SUM_HASH_BYTES };

typedef enum {
    P2PI_SUM_STATUS, /* has no entries */
    P2PI_SUM_SHARE,
    P2PI_SUM_RESULT
} p2pi_sum_form;

typedef struct {
    p2pi_sum_form form;
    uint32_t serial;                      /* counts the SUM messages of the sender to this session, from 1 */
    uint32_t echo;                        /* the last serial that the sender has received from this session */
    uint32_t number;                      /* of the sums that the sender has finished */
    uint32_t oldest;                      /* number of the first result that it still stores */
    uint8_t history[P2PI_SUM_HASH_BYTES]; /* hash of all its results */
    uint8_t key[P2PI_SUM_HASH_BYTES];     /* its public key for masks */
    uint8_t held[P2PI_SUM_HASH_BYTES];    /* tag of the share that it has of the receiver; zeros: none */
    uint8_t tag[P2PI_SUM_HASH_BYTES];     /* of a share */
    uint32_t result;                      /* number of a result */
    const uint8_t *entries;
    size_t len; /* bytes of the entries, a multiple of 8 */
} p2pi_sum_message;

/** Bytes of the payload. */
size_t p2pi_sum_message_size(const p2pi_sum_message *message);
void p2pi_sum_message_write(uint8_t *out, const p2pi_sum_message *message);
/** The entries point into the bytes. P2P_EPROTO. */
p2p_status p2pi_sum_message_read(const uint8_t *bytes, size_t len, p2pi_sum_message *out);

#endif
