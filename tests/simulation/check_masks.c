/* What the members of a masked run receive. The tests record all frames, and all masks that libsodium generates. */
#include "cluster.h"
#include "collective/fixed_point.h"
#include "data/dataset.h"
#include "data/differences.h"
#include "node/protocol/components.h"
#include "node/stepping.h"
#include "random_choice.h"
#include "runner.h"
#include "wire/sum_message.h"

#include <float.h>
#include <p2popt/unstable/masks.h>
#include <p2popt/unstable/node_details.h>
#include <sodium.h>
#include <stdio.h>

enum { SITES = 3, ROWS = 40, FRAMES_MAX = 4096, MASKS_MAX = 4096, DIM_MAX = 16, LINE = 96 };

/* ---- the masks. The linker redirects the calls of the library (local.mk) */

typedef struct {
    uint8_t key[crypto_stream_chacha20_KEYBYTES], nonce[crypto_stream_chacha20_NONCEBYTES];
    uint64_t start[P2PI_WORDS_EXACT];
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

/* ---- a run */

typedef struct {
    uint32_t to;
    p2pi_header header;
    uint8_t *payload;
} frame;

/* The messages that a link loses in one direction. Entries are shares and results, which are the long messages. */
typedef enum { LOSES_NOTHING, LOSES_ALL, LOSES_SUMS, LOSES_ENTRIES } loss;

typedef struct {
    loss loss;
    uint32_t from, to;
    uint32_t round; /* in which it breaks */
} broken_link;

typedef struct {
    cluster cluster;
    p2p_swarm *swarms[SITES];
    const char *problem, *options, *methods[SITES]; /* NULL: the default */
    const char *rounds;                             /* NULL: the run ends at its tolerance */
    size_t victim;                                  /* is killed after round 2, and starts again; 0: none */
    void (*edit)(void);                             /* changes its table in between */
    int has_killed;
    broken_link link;
    int is_cut;
    double rests_until[SITES]; /* the site only ticks, and completes no round before this time */
    p2p_random *damage;        /* changes a byte of one SUM message in 16; NULL: none */
    frame frames[FRAMES_MAX];
    size_t frame_count;
    p2p_event end[SITES];
    p2pi_differences warnings; /* of the site that has ended last */
    double x[SITES][DIM_MAX], value[SITES];
} run;

static p2p_identity identities[SITES];
static char rows[SITES][ROWS][LINE];

static void
write_tables(void)
{
    for (size_t i = 0; i < SITES; i++) {
        char path[16], text[ROWS * LINE] = "age,dose,code,town,fixed,ill\n";

        for (size_t k = 0; k < ROWS; k++)
            strcat(text, rows[i][k]);
        snprintf(path, sizeof path, "%zu.csv", i);
        write_text(path, text);
    }
}

/* The sites have different ages, and each has missing values. */
static void
draw_tables(double scale)
{
    static const char *const towns[] = { "Bonn", "Hof", "Ulm" };
    p2p_random random = p2p_random_open(1, 0, 0, P2P_STREAM_DATA);

    for (size_t i = 0; i < SITES; i++)
        for (size_t k = 0; k < ROWS; k++) {
            const double age = 30 + 4 * (double)i + below(&random, 40), dose = below(&random, 3);
            char text[32] = "";

            if (k % 11 != i)
                snprintf(text, sizeof text, "%.17g", scale * dose);
            snprintf(rows[i][k], LINE, "%.17g,%s,%d,%s,0.1,%d\n", age, text, (int)below(&random, 4), towns[k % 3],
                     below(&random, 100) < age + 5 * dose);
        }
    write_tables();
}

static int
record(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    run *r = user;
    frame *f = &r->frames[r->frame_count++];

    (void)from, (void)delay;
    ck_assert_uint_lt(r->frame_count, FRAMES_MAX);
    ck_ok(p2pi_header_read(&f->header, packet->bytes, packet->len));
    if (r->damage != NULL && f->header.kind == P2PI_SUM && below(r->damage, 16) < 1)
        packet->bytes[P2PI_HEADER_BYTES + (size_t)below(r->damage, (double)f->header.payload)] ^=
            (uint8_t)(1 << (int)below(r->damage, 8));
    f->to = to;
    f->payload = memcpy(malloc(f->header.payload + 1), packet->bytes + P2PI_HEADER_BYTES, f->header.payload);
    return 1;
}

static int
cut(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    run *r = user;
    p2pi_header header;
    p2pi_sum_message sum;

    (void)delay;
    ck_ok(p2pi_header_read(&header, packet->bytes, packet->len));
    r->is_cut |= header.round >= r->link.round;
    if (!r->is_cut || from != r->link.from || to != r->link.to)
        return 1;
    if (header.kind != P2PI_SUM)
        return r->link.loss != LOSES_ALL;
    ck_ok(p2pi_sum_message_read(packet->bytes + P2PI_HEADER_BYTES, header.payload, &sum));
    return r->link.loss == LOSES_ENTRIES && sum.form == P2PI_SUM_STATUS;
}

static void
ignore_report(void *user, const p2p_report *report)
{
    (void)user, (void)report;
}

static void
start(run *r, size_t rank)
{
    const p2p_node_config config = { .size = sizeof config,
                                     .swarm = r->swarms[rank],
                                     .rank = rank,
                                     .identity = &identities[rank],
                                     .report_every = 1,
                                     .on_report = ignore_report,
                                     .values = 1 };

    ck_ok(p2p_simulator_node(r->cluster.simulator, &r->cluster.node[rank], &config));
    r->cluster.node[rank]->driver.machine->run.rests_until = r->rests_until[rank];
    p2pi_sim_set_fate(r->cluster.node[rank]->driver.simulated.network, r->link.loss != LOSES_NOTHING ? cut : record,
                      r);
    cluster_wake(&r->cluster, rank, cluster_now(&r->cluster));
}

/* Any member can ask for the health record. */
static double
public_value(p2p_node *node)
{
    p2p_health health = { .size = sizeof health };

    ck_ok(p2p_node_health(node, &health, NULL, 0));
    ck_assert(isnan(health.accuracy) && isnan(health.consensus));
    ck_assert(isnan(health.validation_value) && isnan(health.validation_accuracy));
    return health.value;
}

static void
finish(run *r, size_t rank, const p2p_event *event)
{
    const p2p_view x = p2p_node_solution(r->cluster.node[rank]);

    r->end[rank] = *event;
    if (event->end == P2P_END_TOLERANCE)
        r->warnings = *p2p_node_data(r->cluster.node[rank])->differences;
    if (x.data != NULL)
        memcpy(r->x[rank], x.data, x.dim * sizeof(double));
    r->value[rank] = public_value(r->cluster.node[rank]);
    cluster_exit(&r->cluster, rank);
}

static p2p_status
attend(void *user, size_t rank)
{
    run *r = user;
    p2p_event event = { .size = sizeof event, .kind = P2P_EVENT_MORE };

    while (r->cluster.node[rank] != NULL && event.kind != P2P_EVENT_WAIT) {
        ck_ok(p2p_node_step(r->cluster.node[rank], &event));
        if (event.kind == P2P_EVENT_END)
            finish(r, rank, &event);
    }
    if (rank > 0 && rank == r->victim && !r->has_killed &&
        p2pi_machine_look(r->cluster.node[rank]->driver.machine).round == 2) {
        r->has_killed = 1;
        cluster_kill(&r->cluster, rank);
        if (r->edit != NULL)
            r->edit();
        start(r, rank);
    }
    return P2P_OK;
}

static run *
new_run(void)
{
    run *r = calloc(1, sizeof *r);

    r->problem = "logistic:lambda=0";
    r->options = "scale=standard,skip=fixed";
    return r;
}

static run *
do_run(run *r)
{
    ck_ok(cluster_open(&r->cluster, SITES, 0));
    for (size_t i = 0; i < SITES; i++) {
        char data[96];

        snprintf(data, sizeof data, "csv:label=ill,missing=mean,%s:%zu.csv", r->options, i);
        ck_ok(cluster_describe(&r->swarms[i], SITES,
                               (const char *const[]){ "method", r->methods[i] != NULL ? r->methods[i] : "newton",
                                                      "topology", "complete", "problem", r->problem, "data", data,
                                                      "shard", "own", "tolerance", r->rounds != NULL ? "0" : "auto",
                                                      "rounds", r->rounds != NULL ? r->rounds : "100", NULL }));
        start(r, i);
    }
    ck_ok(cluster_run(&r->cluster, attend, r, 1000));
    cluster_close(&r->cluster);
    return r;
}

static void
free_run(run *r)
{
    for (size_t k = 0; k < r->frame_count; k++)
        free(r->frames[k].payload);
    for (size_t i = 0; i < SITES; i++)
        p2p_swarm_destroy(&r->swarms[i]);
    free(r);
}

static void
check_reached(const run *r)
{
    for (size_t i = 0; i < SITES; i++)
        ck_assert_msg(r->end[i].end == (r->rounds != NULL ? P2P_END_ROUNDS : P2P_END_TOLERANCE), "site %zu: %s", i,
                      r->end[i].error.text);
    ck_assert(r->value[0] == r->value[1] && r->value[0] == r->value[2]);
}

static void
set_up(void)
{
    memset(masks, 0, sizeof masks);
    mask_count = 0;
    for (size_t i = 0; i < SITES; i++)
        ck_ok(p2p_identity_new(&identities[i]));
    draw_tables(1);
}

/* ---- two runs with other rows at sites 1 and 2 */

static p2pi_sum_message
sum_in(const frame *f)
{
    p2pi_sum_message m;

    ck_ok(p2pi_sum_message_read(f->payload, f->header.payload, &m));
    return m;
}

static size_t
entries_of(const run *r, uint32_t number)
{
    for (const frame *f = r->frames; f < r->frames + r->frame_count; f++)
        if (f->header.kind == P2PI_SUM && sum_in(f).form == P2PI_SUM_RESULT && sum_in(f).result == number)
            return sum_in(f).len / sizeof(double);
    ck_abort_msg("sum %u has no result", number);
}

/* Returns 1 if the number becomes valid when at most `left` masks are removed. */
static int
opens(const uint64_t *number, size_t words, const mask *first, int left)
{
    uint64_t rest[P2PI_WORDS_EXACT];

    for (const mask *m = first; left > 0 && m < masks + mask_count; m++)
        for (int subtracts = 0; subtracts < 2; subtracts++) {
            memcpy(rest, number, words * sizeof *rest);
            p2pi_fixed_add(rest, m->start, 1, words, subtracts);
            if (opens(rest, words, m + 1, left - 1))
                return 1;
        }
    return number[words - 1] >> 16 == 0 || number[words - 1] >> 16 == UINT64_MAX >> 16;
}

/* The receiver knows only one mask of the sender. No entry may be a plain number. */
static void
check_share(const run *r, const p2pi_sum_message *m)
{
    const size_t count = entries_of(r, m->number), words = m->len / count / sizeof(uint64_t);
    uint64_t number[P2PI_WORDS_EXACT];

    for (size_t k = count; k-- > 0;) {
        memcpy(number, m->entries + k * words * sizeof *number, words * sizeof *number);
        if (opens(number, words, masks, 0))
            ck_abort_msg("entry %zu of sum %u has no mask", k, m->number);
    }
    ck_assert(!opens(number, words, masks, 1));
    ck_assert(opens(number, words, masks, SITES - 1));
}

/* The method newton ends its vector with a checksum of the earlier sums for each site. All sites have the same one. */
static size_t
bytes_before_checksums(const p2pi_sum_message *m)
{
    const size_t one = sizeof(double), all = SITES * one;

    return m->len > all && memcmp(m->entries + m->len - all, m->entries + m->len - all + one, all - one) == 0
               ? m->len - all
               : m->len;
}

/* The roll call has random seals, and sum 4 has the warnings. */
static void
compare_results(const p2pi_sum_message *a, const p2pi_sum_message *b)
{
    for (size_t at = 0; at < bytes_before_checksums(a) && a->result > 0 && a->result != 4; at += sizeof(double)) {
        double x, y;

        memcpy(&x, a->entries + at, sizeof x);
        memcpy(&y, b->entries + at, sizeof y);
        if (fabs(x - y) > 1e-11 * fmax(1, fabs(x)))
            ck_abort_msg("sum %u, entry %zu: %.17g and %.17g", a->result, at / sizeof x, x, y);
    }
}

static void
compare_sums(const run *r, p2pi_sum_message a, p2pi_sum_message b)
{
    ck_assert(a.form == b.form && a.serial == b.serial && a.echo == b.echo && a.number == b.number &&
              a.oldest == b.oldest && a.result == b.result);
    if (a.form == P2PI_SUM_SHARE)
        check_share(r, &a);
    if (a.form == P2PI_SUM_RESULT)
        compare_results(&a, &b);
}

/* The sessions are random. A welcome begins with one. */
static void
compare_frames(const run *r, frame a, frame b)
{
    const size_t first = a.header.kind == P2PI_WELCOME ? sizeof a.header.session : 0;
    uint8_t headers[2][P2PI_HEADER_BYTES];

    a.header.session = b.header.session;
    p2pi_header_write(&a.header, headers[0]);
    p2pi_header_write(&b.header, headers[1]);
    ck_assert_uint_eq(a.to, b.to);
    ck_assert_mem_eq(headers[0], headers[1], P2PI_HEADER_BYTES);
    if (a.header.kind == P2PI_SUM)
        compare_sums(r, sum_in(&a), sum_in(&b));
    else
        ck_assert_mem_eq(a.payload + first, b.payload + first, a.header.payload - first);
}

/* The swap changes the means, the extremes, the missing values and the counts of levels and classes of both sites. */
START_TEST(swapped_rows_change_no_frame)
{
    run *before = new_run(), *after = new_run();

    before->rounds = after->rounds = "4"; /* later steps depend on rounding */
    do_run(before);
    for (size_t k = 0; k < 17; k++) {
        char row[LINE];

        strcpy(row, rows[1][k]);
        strcpy(rows[1][k], rows[2][2 * k + 3]);
        strcpy(rows[2][2 * k + 3], row);
    }
    write_tables();
    do_run(after);
    check_reached(before);
    check_reached(after);
    ck_assert_uint_eq(before->frame_count, after->frame_count);
    for (size_t k = 0; k < before->frame_count; k++)
        compare_frames(before, before->frames[k], after->frames[k]);
    check_masks_are_used_once();
    free_run(before);
    free_run(after);
}
END_TEST

/* ---- failures */

START_TEST(a_site_that_returns_changes_no_bit_and_repeats_no_mask)
{
    run *calm = do_run(new_run()), *r = new_run();

    r->victim = 2;
    check_reached(do_run(r));
    ck_assert(r->has_killed);
    ck_assert_mem_eq(calm->x, r->x, sizeof r->x);
    check_masks_are_used_once();
    free_run(calm);
    free_run(r);
}
END_TEST

static void
flip_one_label(void)
{
    rows[2][5][strlen(rows[2][5]) - 2] ^= 1;
    write_tables();
}

START_TEST(a_site_with_another_table_cannot_return)
{
    run *r = new_run();
    uint32_t old_session = 0;

    r->victim = 2;
    r->edit = flip_one_label;
    do_run(r);
    ck_assert_ptr_nonnull(strstr(r->end[2].error.text, "its table or its key has changed"));
    ck_assert_ptr_nonnull(strstr(r->end[0].error.text, "because node 2 has not returned"));
    ck_assert(r->x[0][0] != 0 && r->x[0][0] == r->x[1][0]);
    for (const frame *f = r->frames; f < r->frames + r->frame_count; f++) {
        old_session = old_session == 0 && f->header.sender == 2 ? f->header.session : old_session;
        if (f->header.kind == P2PI_SUM && f->header.sender == 2 && f->header.session != old_session)
            ck_assert(sum_in(f).form != P2PI_SUM_SHARE || sum_in(f).number == 0);
    }
    free_run(r);
}
END_TEST

START_TEST(a_broken_link_is_named)
{
    run *r = new_run();

    r->link = (broken_link){ LOSES_ALL, 0, 1, 2 };
    do_run(r);
    for (size_t i = 0; i < SITES; i++)
        ck_assert_msg(
            strstr(r->end[i].error.text, "node 0 has not returned, or the link from node 1 to it is broken"),
            "site %zu: %s", i, r->end[i].error.text);
    free_run(r);
}
END_TEST

/* Both directions, both losses, and before the rounds or in them. */
START_TEST(a_link_that_loses_only_the_sums_is_named)
{
    run *r = new_run();

    r->link = (broken_link){ _i & 1 ? LOSES_SUMS : LOSES_ENTRIES, _i >> 1 & 1, !(_i >> 1 & 1), _i & 4 ? 2 : 0 };
    do_run(r);
    for (size_t i = 0; i < SITES; i++)
        ck_assert_msg(strstr(r->end[i].error.text, "the link between node 0 and node 1 loses the sums") ||
                          strstr(r->end[i].error.text, "the link between node 1 and node 0 loses the sums"),
                      "site %zu: %s", i, r->end[i].error.text);
    free_run(r);
}
END_TEST

/* The others would wait 60 s for a failed site. */
START_TEST(a_slow_site_is_awaited)
{
    run *r = new_run();

    r->rests_until[_i] = 300;
    do_run(r);
    ck_assert_uint_gt(r->frame_count, 1500); /* a status on each edge in each second */
    for (size_t i = 0; i < SITES; i++)
        ck_assert_msg(r->end[i].end == P2P_END_TOLERANCE, "site %zu: %s", i, r->end[i].error.text);
    free_run(r);
}
END_TEST

START_TEST(a_neighbour_cannot_switch_the_masks_off)
{
    run *r = new_run();

    r->methods[0] = "newton-bag";
    do_run(r);
    for (const frame *f = r->frames; f < r->frames + r->frame_count; f++)
        ck_assert(f->header.kind <= P2PI_REFUSE || f->header.sender == 0 || f->header.kind == P2PI_HEARTBEAT ||
                  f->header.kind == P2PI_BYE || (f->header.kind == P2PI_SUM && sum_in(f).form == P2PI_SUM_STATUS));
    ck_assert_int_eq(r->end[1].end, P2P_END_FAILED);
    free_run(r);
}
END_TEST

/* A member can falsify the sums. The nodes must still check each number before it becomes a length or an index. */
START_TEST(damaged_sums_do_no_other_harm)
{
    p2p_random random = p2p_random_open(3, 0, 0, P2P_STREAM_CHANNEL);

    for (int k = 0; k < 40; k++) {
        run *r = new_run();

        mask_count = 0;
        r->damage = &random;
        r->rounds = "3";
        free_run(do_run(r));
    }
}
END_TEST

START_TEST(a_masked_node_sends_no_other_kind)
{
    static const p2pi_kind allowed[] = { P2PI_HELLO,  P2PI_WELCOME, P2PI_REFUSE,  P2PI_HEARTBEAT, P2PI_SUM,
                                         P2PI_NOTICE, P2PI_BYE,     P2PI_ENQUIRY, P2PI_HEALTH };
    run *r = do_run(new_run());
    p2pi_machine *machine;

    ck_ok(cluster_open(&r->cluster, SITES, 0));
    for (size_t i = 0; i < SITES; i++) {
        start(r, i);
        ck_ok(attend(r, i));
    }
    machine = r->cluster.node[0]->driver.machine;
    for (p2pi_kind kind = P2PI_HELLO; kind < P2PI_KIND_END; kind++) {
        int is_allowed = 0;

        for (size_t k = 0; k < COUNT(allowed); k++)
            is_allowed |= allowed[k] == kind;
        ck_assert_msg(p2pi_outbox_control(machine->outbox, 0, kind, 0, NULL, 0) == is_allowed, "%s",
                      p2pi_kind_name(kind));
    }
    ck_assert_int_eq(p2pi_machine_mean(machine, &(double){ 1 }, 1), P2P_ENOTSUP);
    cluster_close(&r->cluster);
    free_run(r);
}
END_TEST

/* ---- numbers */

START_TEST(a_column_may_have_any_scale)
{
    static const double scales[] = { 1e-60, 1e-9, 1e9, 1e60 };
    run *plain = new_run(), *scaled = new_run();

    plain->options = scaled->options = "scale=none,skip=fixed";
    check_reached(do_run(plain));
    draw_tables(scales[_i]);
    check_reached(do_run(scaled));
    scaled->x[0][1] *= scales[_i];
    for (size_t k = 0; k < DIM_MAX; k++)
        ck_assert_double_eq_tol(scaled->x[0][k], plain->x[0][k], 1e-11);
    free_run(plain);
    free_run(scaled);
}
END_TEST

/* A variance from rounding errors would turn the column into noise of size 1. */
START_TEST(a_constant_column_has_no_variance)
{
    run *r = new_run();

    r->problem = "logistic:lambda=0.1";
    r->options = "scale=standard";
    check_reached(do_run(r));
    ck_assert_double_eq(r->x[0][6], 0);
    free_run(r);
}
END_TEST

/* The column `fixed` is 0.1, 0.2 and 0.3 at the three sites. The ages of site 1 get two more digits. */
START_TEST(other_units_cause_a_warning_and_a_name_of_the_site_does_not)
{
    run *r = new_run();

    for (size_t i = 0; i < SITES; i++)
        for (size_t k = 0; k < ROWS; k++) {
            rows[i][k][strlen(rows[i][k]) - 4] += (char)i;
            if (i == 1)
                memcpy(strchr(rows[i][k], ',') - 2, "e2", 2);
        }
    write_tables();
    r->options = "scale=standard";
    check_reached(do_run(r));
    ck_assert(r->warnings.count > 0 && r->warnings.of[r->warnings.count - 1].column == 1);
    ck_assert(r->warnings.of[0].kind == P2PI_DIFFERS_UNITS && r->warnings.of[0].rank == 1);
    ck_assert(r->warnings.count == 1 || r->warnings.of[1].kind == P2PI_DIFFERS_GROUPS);
    free_run(r);
}
END_TEST

START_TEST(an_overflow_ends_all_sites)
{
    run *r = new_run();

    draw_tables(1e160);
    r->options = "scale=none,skip=fixed";
    do_run(r);
    for (size_t i = 0; i < SITES; i++)
        ck_assert_ptr_nonnull(strstr(r->end[i].error.text, "variances of the columns: entry 5 of the sum overflows"));
    free_run(r);
}
END_TEST

static double
sum_of(const double *terms, size_t count, size_t words)
{
    uint64_t sum[P2PI_WORDS_EXACT] = { 0 }, term[P2PI_WORDS_EXACT];

    for (size_t k = 0; k < count; k++) {
        if (!p2pi_fixed_encode(term, words, k % 2 == 1 ? -terms[k] : terms[k]))
            return INFINITY;
        p2pi_fixed_add(sum, term, 1, words, k % 2 == 1);
    }
    return p2pi_fixed_decode(sum, words);
}

START_TEST(fixed_point_sums_are_exact)
{
    p2p_random random = p2p_random_open(2, 0, 0, P2P_STREAM_DATA);

    for (int k = 0; k < 5000; k++) {
        const double a = ldexp(below(&random, 2) - 1, (int)below(&random, 1800) - 900);
        const double b = a * ldexp(below(&random, 2) - 1, -(int)below(&random, 70));

        if (sum_of((double[]){ a, b }, 2, P2PI_WORDS_EXACT) != a + b ||
            sum_of((double[]){ a, b, -a }, 3, P2PI_WORDS_EXACT) != b)
            ck_abort_msg("%a + %a", a, b);
    }
    ck_assert(sum_of((double[]){ 0x1p131, -0x1p-132, -0x1p131 }, 3, 5) == -0x1p-132);
    ck_assert(sum_of((double[]){ 0x1p-133 }, 1, 5) == 0);
    ck_assert(isinf(sum_of((double[]){ 0x1p132 }, 1, 5)));
    ck_assert(isinf(sum_of((double[]){ NAN }, 1, P2PI_WORDS_EXACT)));
    ck_assert(isnan(sum_of((double[]){ DBL_MAX, DBL_MAX }, 2, P2PI_WORDS_EXACT)));
}
END_TEST

/* ---- descriptions */

START_TEST(each_obstacle_to_masks_is_named)
{
    static const struct {
        size_t nodes;
        const char *key, *value, *reason;
    } cases[] = {
        { 3, "seed", "1", NULL },
        { 3, "topology", "ring", NULL },
        { 3, "min-nodes", "3", NULL },
        { 2, "seed", "1", "only two sites" },
        { 4, "shard", "contiguous", "no tables of their own" },
        { 4, "aggregator", "median", "robust" },
        { 4, "topology", "ring", "not complete" },
        { 4, "compressor", "topk", "compressed" },
        { 4, "min-nodes", "3", "without some sites" },
        { 4, "method", "newton-bag", "more than sums" },
    };

    for (size_t k = 0; k < COUNT(cases); k++) {
        const char *const keys[] = { "method", "newton",     "topology",     "complete", "shard",
                                     "own",    cases[k].key, cases[k].value, NULL };
        const char *reason;
        p2p_swarm *swarm;

        ck_ok(cluster_describe(&swarm, cases[k].nodes, keys));
        reason = p2p_swarm_unmasked(swarm);
        ck_assert_msg(cases[k].reason != NULL ? reason != NULL && strstr(reason, cases[k].reason) : reason == NULL,
                      "%s: %s", cases[k].key, reason != NULL ? reason : "masked");
        p2p_swarm_destroy(&swarm);
    }
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("masks");
    TCase *tc = tcase_create("masks");

    tcase_add_checked_fixture(tc, enter_folder, leave_folder);
    tcase_add_checked_fixture(tc, set_up, NULL);
    tcase_add_test(tc, swapped_rows_change_no_frame);
    tcase_add_test(tc, a_site_that_returns_changes_no_bit_and_repeats_no_mask);
    tcase_add_test(tc, a_site_with_another_table_cannot_return);
    tcase_add_test(tc, a_broken_link_is_named);
    tcase_add_loop_test(tc, a_link_that_loses_only_the_sums_is_named, 0, 8);
    tcase_add_loop_test(tc, a_slow_site_is_awaited, 0, 2);
    tcase_add_test(tc, a_neighbour_cannot_switch_the_masks_off);
    tcase_add_test(tc, damaged_sums_do_no_other_harm);
    tcase_add_test(tc, a_masked_node_sends_no_other_kind);
    tcase_add_loop_test(tc, a_column_may_have_any_scale, 0, 4);
    tcase_add_test(tc, a_constant_column_has_no_variance);
    tcase_add_test(tc, other_units_cause_a_warning_and_a_name_of_the_site_does_not);
    tcase_add_test(tc, an_overflow_ends_all_sites);
    tcase_add_test(tc, fixed_point_sums_are_exact);
    tcase_add_test(tc, each_obstacle_to_masks_is_named);
    suite_add_tcase(suite, tc);
    return run_suites(1, &suite);
}
