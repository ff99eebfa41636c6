/* The messages that the members of a study receive. The tests record all frames, shares and sums, and all masks of libsodium. */
#include "core/wire/bundle.h"
#include "core/wire/short_header.h"
#include "random_choice.h"
#include "runner.h"
#include "study_cluster.h"
#include "tables/disclosure/table_record.h"
#include "tables/site/fixed_point.h"
#include "tables/site/masked_sums.h"
#include "tables/study/study_run.h"

#include <math.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

enum { SITES = 3, ROWS = 150, MASKS_MAX = 4096, ITEMS_MAX = 4096 };
enum { ENTRY_BYTES = 8 * P2PI_SUM_WORDS };

/* ---- the masks. The linker redirects the calls of the library (local.mk) */

typedef struct {
    uint8_t key[crypto_stream_chacha20_KEYBYTES], nonce[crypto_stream_chacha20_NONCEBYTES];
    uint64_t start[P2PI_SUM_WORDS];
    int uses;
} mask;

static mask masks[MASKS_MAX];
static size_t mask_count;

int __wrap_crypto_stream_chacha20(uint8_t *out, unsigned long long len, const uint8_t *nonce, const uint8_t *key);
int __real_crypto_stream_chacha20(uint8_t *out, unsigned long long len, const uint8_t *nonce, const uint8_t *key);

int
__wrap_crypto_stream_chacha20(uint8_t *out, unsigned long long len, const uint8_t *nonce, const uint8_t *key)
{
    mask *m = masks;

    while (m < masks + mask_count &&
           (memcmp(m->key, key, sizeof m->key) != 0 || memcmp(m->nonce, nonce, sizeof m->nonce) != 0))
        m++;
    if (m == masks + mask_count && ++mask_count == MASKS_MAX)
        ck_abort_msg("too many masks");
    memcpy(m->key, key, sizeof m->key);
    memcpy(m->nonce, nonce, sizeof m->nonce);
    __real_crypto_stream_chacha20((uint8_t *)m->start, sizeof m->start, nonce, key);
    m->uses++;
    return __real_crypto_stream_chacha20(out, len, nonce, key);
}

/* One site adds a mask, and another one subtracts it. */
static void
check_masks_are_used_once(void)
{
    ck_assert_uint_gt(mask_count, 30);
    for (const mask *m = masks; m < masks + mask_count; m++)
        ck_assert_int_le(m->uses, 2);
}

/* ---- the records of a run */

typedef struct {
    size_t site; /* the receiver of a frame, or the sender of a piece */
    uint8_t *bytes;
    size_t len;
} item;

typedef struct {
    item of[ITEMS_MAX];
    size_t count;
} item_list;

typedef struct {
    size_t victim;      /* is killed when it has learnt some sums, and starts again; 0: none */
    void (*edit)(void); /* changes a table in between */
    size_t longest;     /* bytes of a frame that passes from site 0 to site 1 after some sums; 0: any */
    size_t slow_site;
    double slow_until;  /* that site computes until this time, after some sums */
    bool stops;         /* site 1 is asked to stop the swarm after some sums */
    bool splits;        /* the other sites get other sums than site 0 */
    p2p_random *damage; /* changes a byte of one message in 16; NULL: none */

    bool has_killed;
    item_list frames, pieces, sums;
    char *results[SITES];
} run;

static study_cluster sites;
static run *current;

static void
add_item(item_list *list, size_t site, const void *bytes, size_t len)
{
    if (list->count == ITEMS_MAX)
        return;
    list->of[list->count++] = (item){ site, memcpy(malloc(len + 1), bytes, len), len };
}

p2p_status __wrap_p2pi_study_use(p2p_study *study, const double *sums);
p2p_status __real_p2pi_study_use(p2p_study *study, const double *sums);
p2p_status __wrap_p2pi_masked_sums_take(p2pi_masked_sums *self, size_t sender, p2pi_reader in, bool *fits);
p2p_status __real_p2pi_masked_sums_take(p2pi_masked_sums *self, size_t sender, p2pi_reader in, bool *fits);
uint32_t __wrap_randombytes_uniform(uint32_t bound);

p2p_status
__wrap_p2pi_study_use(p2p_study *study, const double *sums)
{
    add_item(&current->sums, study->setup.rank, sums, p2pi_study_count(study) * sizeof *sums);
    return __real_p2pi_study_use(study, sums);
}

p2p_status
__wrap_p2pi_masked_sums_take(p2pi_masked_sums *self, size_t sender, p2pi_reader in, bool *fits)
{
    const size_t len = p2pi_reader_left(&in);
    uint8_t *bytes = memcpy(malloc(len), p2pi_read_bytes(&in, len), len);
    p2p_status st;

    if (current != NULL && len > P2PI_PIECE_HEAD)
        add_item(&current->pieces, sender, bytes, len);
    if (current != NULL && current->splits && sender == 0 && len > P2PI_PIECE_HEAD)
        bytes[P2PI_PIECE_HEAD] ^= 1;
    if (current != NULL && current->damage != NULL && below(current->damage, 16) < 1)
        bytes[(size_t)below(current->damage, (double)len)] ^= (uint8_t)(1 << (int)below(current->damage, 8));
    st = __real_p2pi_masked_sums_take(self, sender, p2pi_reader_of(bytes, len), fits);
    free(bytes);
    return st;
}

static uint32_t sessions;

/* Two runs get the same sessions. */
uint32_t
__wrap_randombytes_uniform(uint32_t bound)
{
    return ++sessions % bound;
}

/* ---- a run */

static bool
is_under_way(const run *r)
{
    return r->sums.count >= 3 * SITES;
}

static int
fate(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    run *r = user;

    (void)delay;
    for (p2pi_reader in = p2pi_reader_of(packet->bytes, packet->len); p2pi_reader_left(&in) > 0;) {
        const p2pi_bundled message = p2pi_bundle_next(&in);

        add_item(&r->frames, to, message.bytes, message.len);
    }
    return !(r->longest > 0 && is_under_way(r) && from == 0 && to == 1 && packet->len > r->longest);
}

static p2p_status
attend(void *user, size_t rank)
{
    run *r = user;

    if (rank == r->slow_site && is_under_way(r) && cluster_now(&sites.cluster) < r->slow_until)
        return P2P_OK;
    if (r->stops && is_under_way(r))
        p2p_node_stop(p2p_study_node_base(sites.of[1].node));
    study_cluster_attend(&sites, rank);
    if (rank == 0 || rank != r->victim || r->has_killed || !is_under_way(r))
        return P2P_OK;
    r->has_killed = true;
    study_cluster_kill(&sites, rank);
    if (r->edit != NULL)
        r->edit();
    study_cluster_start(&sites, rank);
    return P2P_OK;
}

static run *
new_run(void)
{
    return calloc(1, sizeof(run));
}

static run *
do_run(run *r)
{
    ck_ok(study_cluster_reset(&sites));
    current = r;
    sessions = 0;
    sites.fate = fate;
    sites.user = r;
    for (size_t rank = 0; rank < SITES; rank++)
        ck_ok(study_cluster_start(&sites, rank));
    ck_ok(cluster_run(&sites.cluster, attend, r, 3000));
    for (size_t rank = 0; rank < SITES; rank++)
        if (sites.of[rank].results != NULL)
            r->results[rank] = strdup(sites.of[rank].results);
    sites.fate = NULL;
    current = NULL;
    return r;
}

static void
free_run(run *r)
{
    item_list *const lists[] = { &r->frames, &r->pieces, &r->sums };

    for (size_t k = 0; k < COUNT(lists); k++)
        for (size_t i = 0; i < lists[k]->count; i++)
            free(lists[k]->of[i].bytes);
    for (size_t rank = 0; rank < SITES; rank++)
        free(r->results[rank]);
    free(r);
}

static void
check_reached(const run *r)
{
    for (size_t rank = 0; rank < SITES; rank++) {
        ck_assert_msg(r->results[rank] != NULL, "site %zu: %.3000s", rank, sites.of[rank].log);
        ck_assert(strcmp(r->results[rank], r->results[0]) == 0);
    }
}

static void
check_error(size_t rank, const char *text)
{
    ck_assert_msg(strstr(sites.of[rank].error.text, text) != NULL, "site %zu: %s", rank, sites.of[rank].error.text);
}

static void
describe(size_t rank, const char *text)
{
    ck_ok(study_cluster_describe(&sites, rank, text, (const char *const[]){ NULL }));
}

static void
write_tables(void)
{
    for (size_t rank = 0; rank < SITES; rank++)
        ck_ok(table_write(&sites.of[rank].table, sites.of[rank].path));
}

static void
set_up(void)
{
    p2p_random random = p2p_random_open(1, 0, 0, P2P_STREAM_DATA);

    memset(masks, 0, sizeof masks);
    mask_count = 0;
    ck_ok(study_cluster_open(&sites, SITES, ROWS, &random, 0));
    describe(SIZE_MAX, NOISY_STUDY);
}

static void
tear_down(void)
{
    study_cluster_close(&sites);
}

/* ---- two runs with other rows at sites 1 and 2 */

/* Returns 1 if the number becomes valid when at most `left` masks are removed. */
static int
opens(const uint64_t *number, const mask *first, int left)
{
    uint64_t rest[P2PI_SUM_WORDS];

    for (const mask *m = first; left > 0 && m < masks + mask_count; m++)
        for (int subtracts = 0; subtracts < 2; subtracts++) {
            memcpy(rest, number, sizeof rest);
            p2pi_fixed_add(rest, m->start, 1, subtracts);
            if (opens(rest, m + 1, left - 1))
                return 1;
        }
    return number[P2PI_SUM_WORDS - 1] >> 16 == 0 || number[P2PI_SUM_WORDS - 1] >> 16 == UINT64_MAX >> 16;
}

/* The receiver knows only one mask of the sender. No entry may be a plain number. */
static void
check_piece(const item *piece)
{
    uint64_t number[P2PI_SUM_WORDS];

    for (size_t k = (piece->len - P2PI_PIECE_HEAD) / ENTRY_BYTES; k-- > 0;) {
        memcpy(number, piece->bytes + P2PI_PIECE_HEAD + k * ENTRY_BYTES, ENTRY_BYTES);
        if (opens(number, masks, 0))
            ck_abort_msg("entry %zu of site %zu has no mask", k, piece->site);
    }
    ck_assert(!opens(number, masks, 1));
    ck_assert(opens(number, masks, SITES - 1));
}

static void
compare_sums(const item *a, const item *b)
{
    const double *x = (const void *)a->bytes, *y = (const void *)b->bytes;

    ck_assert_uint_eq(a->len, b->len);
    for (size_t k = 0; k < a->len / sizeof *x; k++)
        if (fabs(x[k] - y[k]) > 1e-11 * fmax(1, fabs(x[k])))
            ck_abort_msg("entry %zu of a sum: %.17g and %.17g", k, x[k], y[k]);
}

/* Only the payload of a vector is from the study. */
static void
compare_frames(const item *a, const item *b)
{
    p2pi_header header;

    ck_assert(a->site == b->site && a->len == b->len);
    ck_ok(p2pi_any_header_read(&header, a->bytes, a->len));
    ck_assert_mem_eq(a->bytes, b->bytes, header.kind == P2PI_DATA ? a->len - header.payload : a->len);
}

static void
swap_rows(site_table *s, size_t i, site_table *t, size_t j)
{
    const site_table before = *s;

    memcpy(s->a[i], t->a[j], sizeof s->a[i]);
    s->y[i] = t->y[j];
    memcpy(t->a[j], before.a[i], sizeof t->a[j]);
    t->y[j] = before.y[i];
}

/* The noise depends on the table, so the sums are exact. */
START_TEST(swapped_rows_change_no_frame)
{
    run *before, *after;

    describe(SIZE_MAX, EXACT_STUDY);
    before = do_run(new_run());
    for (size_t k = 0; k < 17; k++)
        swap_rows(&sites.of[1].table, k, &sites.of[2].table, 2 * k + 3);
    write_tables();
    after = do_run(new_run());
    check_reached(before);
    check_reached(after);
    ck_assert(before->frames.count == after->frames.count && before->sums.count == after->sums.count);
    ck_assert(before->frames.count < ITEMS_MAX && before->pieces.count == (SITES - 1) * before->sums.count);
    for (size_t k = 0; k < before->frames.count; k++)
        compare_frames(&before->frames.of[k], &after->frames.of[k]);
    for (size_t k = 0; k < before->sums.count; k++)
        compare_sums(&before->sums.of[k], &after->sums.of[k]);
    for (size_t k = 0; k < before->pieces.count; k++)
        check_piece(&before->pieces.of[k]);
    check_masks_are_used_once();
    free_run(before);
    free_run(after);
}
END_TEST

/* ---- failures */

static size_t
recorded_sums(size_t rank)
{
    p2pi_table_record *record;
    size_t sums;

    ck_ok(p2pi_table_record_open(&record, sites.of[rank].path, 0));
    sums = record->sums;
    p2pi_table_record_destroy(&record);
    return sums;
}

static bool
has_sum(const run *r, const item *sum)
{
    for (const item *other = r->sums.of; other < r->sums.of + r->sums.count; other++)
        if (other->len == sum->len && memcmp(other->bytes, sum->bytes, sum->len) == 0)
            return true;
    return false;
}

/* The second run shows the sums that a study without a fault needs. */
START_TEST(a_site_that_returns_changes_no_bit_and_repeats_no_mask)
{
    run *r = new_run(), *calm;
    size_t counted;

    r->victim = 2;
    check_reached(do_run(r));
    counted = recorded_sums(0);
    calm = do_run(new_run());
    ck_assert(r->has_killed && r->sums.count > calm->sums.count);
    ck_assert(strcmp(calm->results[0], r->results[0]) == 0);
    for (size_t k = 0; k < r->sums.count; k++)
        ck_assert(has_sum(calm, &r->sums.of[k]));
    ck_assert(counted > 0 && counted <= calm->sums.count / SITES);
    for (size_t rank = 0; rank < SITES; rank++)
        ck_assert_uint_eq(recorded_sums(rank), counted);
    check_masks_are_used_once();
    free_run(calm);
    free_run(r);
}
END_TEST

static size_t edited_site;

static void
edit_one_label(void)
{
    sites.of[edited_site].table.y[5] += 0.125;
    write_tables();
}

static void
check_has_no_new_sum(const run *r, const run *calm)
{
    for (size_t k = 0; k < r->sums.count; k++)
        ck_assert(has_sum(calm, &r->sums.of[k]));
}

/* The operator has agreed to a changed table, so only the pin refuses it. Site 1 reads its file for the next attempt. */
START_TEST(a_site_with_another_table_cannot_return)
{
    run *calm = do_run(new_run()), *r = new_run();
    const double label = sites.of[_i].table.y[5];

    edited_site = (size_t)_i;
    r->victim = 2;
    r->edit = edit_one_label;
    do_run(r);
    check_error(edited_site,
                _i == 2 ? "the data set has changed since this study began" : "has changed during the study");
    check_error(0, _i == 2 ? "node 2 is missing" : "node 1 is missing");
    check_has_no_new_sum(r, calm);
    ck_assert_int_eq(study_cluster_start(&sites, edited_site), P2P_EREFUSED);
    free_run(r);

    sites.of[_i].table.y[5] = label;
    write_tables();
    check_reached(r = do_run(new_run()));
    free_run(r);
    edit_one_label(); /* a complete study has no pin */
    check_reached(r = do_run(new_run()));
    free_run(r);
    free_run(calm);
}
END_TEST

/* The link loses all messages, or only the shares. */
START_TEST(a_broken_link_is_named)
{
    run *r = new_run();

    r->longest = _i == 0 ? 1 : 400;
    do_run(r);
    for (size_t rank = 0; rank < SITES; rank++)
        ck_assert_int_eq(sites.of[rank].error.status, P2P_ETIMEDOUT);
    check_error(0, "node 1");
    check_error(1, "node 0");
    free_run(r);
}
END_TEST

/* The others would wait 60 s for a failed site. */
START_TEST(a_slow_site_is_awaited)
{
    run *r = new_run();

    r->slow_site = (size_t)_i;
    r->slow_until = 300;
    check_reached(do_run(r));
    ck_assert(sites.of[2].results_at >= 300 && strstr(sites.of[2].log, "study restarts") == NULL);
    free_run(r);
}
END_TEST

START_TEST(a_stop_ends_all_sites_without_results)
{
    run *r = new_run();

    r->stops = true;
    do_run(r);
    for (size_t rank = 0; rank < SITES; rank++)
        ck_assert(r->results[rank] == NULL && sites.of[rank].error.status == P2P_OK && sites.of[rank].ended_at < 5);
    free_run(r);
}
END_TEST

START_TEST(a_neighbour_with_another_study_gets_no_share)
{
    run *r;

    describe(0, EXACT_STUDY);
    r = do_run(new_run());
    for (const item *frame = r->frames.of; frame < r->frames.of + r->frames.count; frame++) {
        p2pi_header header;

        ck_ok(p2pi_any_header_read(&header, frame->bytes, frame->len));
        ck_assert_int_ne(header.kind, P2PI_DATA);
    }
    check_error(0, "study:hash");
    free_run(r);
}
END_TEST

/* A member can falsify the sums. The sites must still check each number before it becomes a length or an index. */
START_TEST(damaged_sums_do_no_other_harm)
{
    p2p_random random = p2p_random_open(3, 0, 0, P2P_STREAM_CHANNEL);

    describe(SIZE_MAX, EXACT_STUDY);
    for (int k = 0; k < 40; k++) {
        run *r = new_run();

        mask_count = 0;
        r->damage = &random;
        free_run(do_run(r));
    }
}
END_TEST

/* The keys are complete at once in each attempt, so the sites hardly wait. */
START_TEST(sites_with_different_sums_give_up)
{
    run *r = new_run();

    r->splits = true;
    do_run(r);
    for (size_t rank = 0; rank < SITES; rank++) {
        ck_assert_int_eq(sites.of[rank].error.status, P2P_ETIMEDOUT);
        check_error(rank, "the study failed after 100 attempts: the sites obtained different sums");
    }
    free_run(r);
}
END_TEST

static p2p_status
refuse_moments(void *user, p2pi_moments *moments, size_t count)
{
    (void)user;
    (void)moments;
    (void)count;
    return p2p_fail(P2P_ENOSPC, "the table has given all its sums");
}

/* A refused Table 1 has no noise. The last sender knows the sum of the counts, and can cancel the refusal in it. */
START_TEST(a_false_sum_cannot_cancel_the_refusal_of_table_1)
{
    enum { REFUSALS = 2 }; /* their entry in the counts */
    const p2pi_disclosure_filter filter = { .moments = refuse_moments };
    const p2pi_study_setup setup = { .origin = "study",
                                     .text = NOISY_STUDY,
                                     .data = sites.of[0].path,
                                     .sites = 1,
                                     .names = (const char *const[]){ "site" },
                                     .filter = &filter };
    double sums[64] = { 0 };
    p2p_study *study;

    ck_ok(p2pi_study_new(&study, &setup));
    ck_ok(__real_p2pi_study_use(study, sums)); /* no column has names of levels */
    ck_assert_uint_le(p2pi_study_count(study), COUNT(sums));
    ck_ok(p2pi_study_fill(study, sums));
    ck_assert(sums[REFUSALS] == 1);
    sums[REFUSALS] = _i;
    ck_assert_int_eq(__real_p2pi_study_use(study, sums), _i == 0 ? P2P_EPROTO : P2P_OK);
    p2p_study_destroy(&study);
}
END_TEST

/* ---- numbers */

static double
first_statistic(const char *results)
{
    const char *at = strstr(results, "\"statistic\":");

    ck_assert_ptr_nonnull(at);
    return strtod(strchr(at, ':') + 1, NULL);
}

static run *
run_with_scale(double scale)
{
    for (size_t rank = 0; rank < SITES; rank++)
        for (size_t k = 0; k < ROWS; k++)
            sites.of[rank].table.a[k][1] *= scale;
    write_tables();
    describe(SIZE_MAX, EXACT_STUDY);
    return do_run(new_run());
}

START_TEST(a_column_may_have_any_scale)
{
    static const double scales[] = { 1e-30, 1e-9, 1e9, 1e30 };
    run *plain = run_with_scale(1), *scaled = run_with_scale(scales[_i]);

    check_reached(plain);
    check_reached(scaled);
    ck_assert_double_eq_tol(first_statistic(scaled->results[0]), first_statistic(plain->results[0]), 1e-9);
    free_run(plain);
    free_run(scaled);
}
END_TEST

START_TEST(an_overflow_ends_all_sites)
{
    free_run(run_with_scale(1e60));
    for (size_t rank = 0; rank < SITES; rank++) {
        check_error(rank, "of a sum of the study overflows");
        ck_assert_double_lt(sites.of[rank].ended_at, 5);
    }
}
END_TEST

static double
sum_of(const double *terms, size_t count)
{
    uint64_t sum[P2PI_SUM_WORDS] = { 0 }, term[P2PI_SUM_WORDS];

    for (size_t k = 0; k < count; k++) {
        if (!p2pi_fixed_encode(term, k % 2 == 1 ? -terms[k] : terms[k]))
            return INFINITY;
        p2pi_fixed_add(sum, term, 1, k % 2 == 1);
    }
    return p2pi_fixed_decode(sum);
}

START_TEST(fixed_point_sums_are_exact)
{
    p2p_random random = p2p_random_open(2, 0, 0, P2P_STREAM_DATA);

    for (int k = 0; k < 5000; k++) {
        const double a = ldexp(below(&random, 2) - 1, (int)below(&random, 400) - 120);
        const double b = a * ldexp(below(&random, 2) - 1, -(int)below(&random, 70));

        if (sum_of((double[]){ a, b }, 2) != a + b || sum_of((double[]){ a, b, -a }, 3) != b)
            ck_abort_msg("%a + %a", a, b);
    }
    ck_assert(sum_of((double[]){ 0x1p291, -0x1p-292, -0x1p291 }, 3) == -0x1p-292);
    ck_assert(sum_of((double[]){ 0x1p-293 }, 1) == 0);
    ck_assert(isinf(sum_of((double[]){ 0x1p292 }, 1)));
    ck_assert(isinf(sum_of((double[]){ NAN }, 1)));
    ck_assert(isnan(p2pi_fixed_decode((uint64_t[P2PI_SUM_WORDS]){ [P2PI_SUM_WORDS - 1] = 1 << 24 })));
}
END_TEST

/* ---- sums without a network */

enum { LONG_SUM = 2 * P2PI_PIECE_ENTRIES + 7 };

/* Returns true if all messages fit. forged: site 2 gets another piece of site 0 than site 1 does. */
static bool
make_hop(p2pi_masked_sums **of, bool forged, bool *is_complete)
{
    static uint8_t messages[SITES][P2PI_MASKED_PIECE_BYTES];
    size_t lengths[SITES];
    bool all_fit = true, fits;

    for (size_t from = 0; from < SITES; from++) {
        p2pi_writer out = p2pi_writer_of(messages[from], P2PI_MASKED_PIECE_BYTES);

        p2pi_masked_sums_write(of[from], &out);
        lengths[from] = (size_t)(out.at - messages[from]);
    }
    for (size_t to = 0; to < SITES; to++) {
        messages[0][P2PI_PIECE_HEAD + ENTRY_BYTES / 2] ^= forged && to == 2;
        for (size_t from = 0; from < SITES; from++) {
            if (from == to)
                continue;
            ck_ok(p2pi_masked_sums_take(of[to], from, p2pi_reader_of(messages[from], lengths[from]), &fits));
            all_fit &= fits;
        }
        *is_complete = p2pi_masked_sums_close(of[to]);
    }
    return all_fit;
}

static void
begin_long_sum(p2pi_masked_sums **of)
{
    static double share[LONG_SUM];

    for (size_t rank = 0; rank < SITES; rank++) {
        for (size_t k = 0; k < LONG_SUM; k++)
            share[k] = (double)(k * rank) - 0.5;
        ck_ok(p2pi_masked_sums_begin(of[rank], share, LONG_SUM));
    }
}

START_TEST(a_long_sum_has_pieces_and_different_sums_end_the_attempt)
{
    static double sums[LONG_SUM];
    const bool forged = _i == 1;
    p2pi_masked_sums *of[SITES];
    bool is_complete;

    for (size_t rank = 0; rank < SITES; rank++)
        ck_ok(p2pi_masked_sums_new(&of[rank], SITES, rank));
    ck_assert(make_hop(of, false, &is_complete) && is_complete);
    begin_long_sum(of);
    for (int piece = 0; piece < 3; piece++)
        ck_assert(make_hop(of, forged, &is_complete) && is_complete == (piece == 2));
    for (size_t rank = SITES; rank-- > 0;)
        ck_ok(p2pi_masked_sums_finish(of[rank], sums));
    for (size_t k = 0; k < LONG_SUM; k++)
        if (sums[k] != 3 * (double)k - 1.5)
            ck_abort_msg("entry %zu is %g", k, sums[k]);
    begin_long_sum(of);
    ck_assert(make_hop(of, false, &is_complete) == !forged);
    check_masks_are_used_once();
    for (size_t rank = 0; rank < SITES; rank++)
        p2pi_masked_sums_destroy(&of[rank]);
}
END_TEST

/* ---- configurations */

START_TEST(a_study_refuses_the_keys_of_other_runs)
{
    static const char *const cases[][3] = {
        { "shard", "contiguous", "expects shard own" },
        { "topology", "star", "complete graph" },
        { "min-nodes", "2", "all 3 sites" },
        { "method", "dgd", "method dgd has no effect" },
        { "compressor", "topk", "has no effect" },
        { "aggregator", "median", "has no effect" },
    };

    for (size_t k = 0; k < COUNT(cases); k++) {
        ck_ok(
            study_cluster_describe(&sites, 0, EXACT_STUDY, (const char *const[]){ cases[k][0], cases[k][1], NULL }));
        ck_assert_int_eq(study_cluster_start(&sites, 0), P2P_EINVAL);
        check_error(0, cases[k][2]);
    }
}
END_TEST

START_TEST(an_ordinary_node_refuses_a_study)
{
    const p2p_node_config config = { .size = sizeof config, .swarm = sites.of[0].swarm };
    p2p_node *node;

    ck_assert_int_eq(p2p_simulator_node(sites.cluster.simulator, &node, &config), P2P_EINVAL);
    ck_assert_ptr_nonnull(strstr(p2p_last_error(), "p2p_study_node_new"));
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("masks");
    TCase *tc = tcase_create("masks");

    tcase_add_checked_fixture(tc, set_up, tear_down);
    tcase_add_test(tc, swapped_rows_change_no_frame);
    tcase_add_test(tc, a_site_that_returns_changes_no_bit_and_repeats_no_mask);
    tcase_add_loop_test(tc, a_site_with_another_table_cannot_return, 1, 3);
    tcase_add_loop_test(tc, a_broken_link_is_named, 0, 2);
    tcase_add_loop_test(tc, a_slow_site_is_awaited, 0, 2);
    tcase_add_test(tc, a_stop_ends_all_sites_without_results);
    tcase_add_test(tc, a_neighbour_with_another_study_gets_no_share);
    tcase_add_test(tc, damaged_sums_do_no_other_harm);
    tcase_add_test(tc, sites_with_different_sums_give_up);
    tcase_add_loop_test(tc, a_false_sum_cannot_cancel_the_refusal_of_table_1, 0, 2);
    tcase_add_loop_test(tc, a_column_may_have_any_scale, 0, 4);
    tcase_add_test(tc, an_overflow_ends_all_sites);
    tcase_add_test(tc, fixed_point_sums_are_exact);
    tcase_add_loop_test(tc, a_long_sum_has_pieces_and_different_sums_end_the_attempt, 0, 2);
    tcase_add_test(tc, a_study_refuses_the_keys_of_other_runs);
    tcase_add_test(tc, an_ordinary_node_refuses_a_study);
    suite_add_tcase(suite, tc);
    return run_suites(1, &suite);
}
