/* One function for each attack on vectors, and the table of all attacks. */
#include "core/attack/attack.h"

#include "core/base/fail.h"
#include "core/base/spec.h"

#include <math.h>
#include <p2popt/random.h>
#include <stdlib.h>
#include <string.h>

typedef struct {
    double amount;  /* scale, sigma, z, eps, offset, factor */
    int64_t number; /* target, bit, kind, at, every */
} attack_param;

typedef struct {
    p2p_component_info entry;
    p2pi_tactic tactic;
    size_t min_honest; /* number of honest vectors that the attack needs */
    p2p_status (*apply)(const attack_param *p, const p2pi_attack_scene *scene, p2p_vec out);
} attack_table;

struct p2pi_attack {
    const attack_table *table; /* of the attack on vectors */
    attack_param param;
    double control[P2PI_TACTICS];
};

#define AMOUNT offsetof(attack_param, amount)
#define NUMBER offsetof(attack_param, number)

/* Returns entry i of the honest mean, and sets *spread, unless NULL, to its sample standard deviation. */
static double
honest_mean(const p2pi_attack_scene *scene, size_t i, double *spread)
{
    double mean = 0, squares = 0;

    for (size_t j = 0; j < scene->honest; j++)
        mean += p2p_vec_get(scene->vectors[j], i);
    mean /= (double)scene->honest;
    for (size_t j = 0; spread != NULL && j < scene->honest; j++) {
        double difference = p2p_vec_get(scene->vectors[j], i) - mean;

        squares += difference * difference;
    }
    if (spread != NULL)
        *spread = sqrt(squares / (double)(scene->honest - 1));
    return mean;
}

static p2p_status
sign_flip(const attack_param *p, const p2pi_attack_scene *scene, p2p_vec out)
{
    p2p_vec_copy(out, scene->own);
    p2p_vec_scale(out, -p->amount);
    return P2P_OK;
}

/* Adds Gaussian noise with the standard deviation `amount` to the attacker's own vector. */
static p2p_status
noise(const attack_param *p, const p2pi_attack_scene *scene, p2p_vec out)
{
    p2p_random random = p2p_random_open(scene->seed, scene->node, scene->round, P2P_STREAM_ATTACK);
    double draw[2];

    for (size_t i = 0; i < out.dim; i++) {
        if (i % 2 == 0)
            p2p_random_normal(&random, 2, draw);
        p2p_vec_set(out, i, p2p_vec_get(scene->own, i) + p->amount * draw[i % 2]);
    }
    return P2P_OK;
}

/* Inverse of the normal distribution function, by bisection. */
static double
normal_quantile(double probability)
{
    double low = -40, high = 40;

    for (int k = 0; k < 200; k++) {
        double middle = 0.5 * (low + high);

        if (0.5 * erfc(-middle / sqrt(2)) < probability)
            low = middle;
        else
            high = middle;
    }
    return 0.5 * (low + high);
}

/*
 * Returns z for "A Little Is Enough" (ALIE). The f attackers need s honest nodes on their side for a majority. For
 * normally distributed entries, s lie beyond z standard deviations if Phi(z) = (n - f - s) / (n - f).
 */
static double
alie_shift(const p2pi_attack_scene *scene)
{
    const size_t majority = scene->nodes / 2 + 1;
    double honest = (double)(scene->nodes - scene->attackers);
    double supporters = (double)majority - (double)scene->attackers;

    return normal_quantile((honest - supporters) / honest);
}

static p2p_status
alie(const attack_param *p, const p2pi_attack_scene *scene, p2p_vec out)
{
    double z = p2p_is_auto(p->amount) ? alie_shift(scene) : p->amount;

    for (size_t i = 0; i < out.dim; i++) {
        double spread, mean = honest_mean(scene, i, &spread);

        p2p_vec_set(out, i, mean - z * spread);
    }
    return P2P_OK;
}

static p2p_status
ipm(const attack_param *p, const p2pi_attack_scene *scene, p2p_vec out)
{
    for (size_t i = 0; i < out.dim; i++)
        p2p_vec_set(out, i, -p->amount * honest_mean(scene, i, NULL));
    return P2P_OK;
}

static p2p_status
shift(const attack_param *p, const p2pi_attack_scene *scene, p2p_vec out)
{
    for (size_t i = 0; i < out.dim; i++)
        p2p_vec_set(out, i, honest_mean(scene, i, NULL) + p->amount);
    return P2P_OK;
}

static p2p_status
mimic(const attack_param *p, const p2pi_attack_scene *scene, p2p_vec out)
{
    if ((size_t)p->number >= scene->honest)
        return p2p_fail(P2P_EINVAL, "attack \"mimic\": target=%zu: there are only %zu honest nodes",
                        (size_t)p->number, scene->honest);
    p2p_vec_copy(out, scene->vectors[p->number]);
    return P2P_OK;
}

/*
 * out = x - amount sum_j w_j (v_j - x) / (the attackers' weight), for the receiver's vector x. With amount = 1, this
 * cancels the pull of its honest neighbours v_j.
 */
static p2p_status
dissensus(const attack_param *p, const p2pi_attack_scene *scene, p2p_vec out)
{
    if (scene->weights == NULL || scene->target.data == NULL || !(scene->attacker_weight > 0))
        return p2p_fail(P2P_EINVAL, "attack \"dissensus\": needs a receiver and its weights");
    for (size_t i = 0; i < out.dim; i++) {
        double x = p2p_vec_get(scene->target, i), pull = 0;

        for (size_t j = 0; j < scene->honest; j++)
            pull += scene->weights[j] * (p2p_vec_get(scene->vectors[j], i) - x);
        p2p_vec_set(out, i, x - p->amount * pull / scene->attacker_weight);
    }
    return P2P_OK;
}

/* Entry i of a vector that points away from the optimum. If nothing better is known, the mean gradient is one. */
static double
away(const p2pi_attack_scene *scene, size_t i)
{
    const double optimum = scene->optimum.data != NULL ? p2p_vec_get(scene->optimum, i) : 0;

    if (!scene->gradients)
        return honest_mean(scene, i, NULL) - optimum;
    return scene->model.data != NULL ? p2p_vec_get(scene->model, i) - optimum : honest_mean(scene, i, NULL);
}

/* The largest distance from the centre to an honest vector that the receiver gets. A root gets all gradients. */
static double
honest_radius(const p2pi_attack_scene *scene, p2p_view centre)
{
    double radius = 0;

    for (size_t j = 0; j < scene->honest; j++)
        if (scene->gradients || scene->weights[j] > 0)
            radius = fmax(radius, p2p_vec_distance(scene->vectors[j], centre));
    return radius;
}

typedef double direction_fn(const p2pi_attack_scene *scene, size_t i);

/*
 * Pull the model along `direction` with an error of `amount` times the radius of the honest vectors. A forged model
 * is offset from the receiver's. A forged gradient is offset the opposite way from the honest mean, and is the same
 * for all receivers, so the roots keep equal models.
 */
static p2p_status
drag(const attack_param *p, const p2pi_attack_scene *scene, direction_fn *direction, p2p_vec out)
{
    double squares = 0, factor;

    if (!scene->gradients && (scene->weights == NULL || scene->target.data == NULL))
        return p2p_fail(P2P_EINVAL, "attack \"drift\": needs a receiver and its weights");
    for (size_t i = 0; i < out.dim; i++) {
        const double entry = direction(scene, i);

        p2p_vec_set(out, i, scene->gradients ? honest_mean(scene, i, NULL) : p2p_vec_get(scene->target, i));
        squares += entry * entry;
    }
    if (squares == 0)
        return P2P_OK;
    factor = (scene->gradients ? -p->amount : p->amount) * honest_radius(scene, p2p_view_of(out)) / sqrt(squares);
    for (size_t i = 0; i < out.dim; i++)
        p2p_vec_set(out, i, p2p_vec_get(p2p_view_of(out), i) + factor * direction(scene, i));
    return P2P_OK;
}

static p2p_status
drift(const attack_param *p, const p2pi_attack_scene *scene, p2p_vec out)
{
    return drag(p, scene, away, out);
}

static double
back(const p2pi_attack_scene *scene, size_t i)
{
    return -away(scene, i);
}

static double
away_and_back(const p2pi_attack_scene *scene, size_t i)
{
    return i % 2 == 0 ? away(scene, i) : back(scene, i);
}

enum { STEPS_INFLATE, STEPS_DEFLATE, STEPS_EQUIVOCATE, STEPS_EVADE, STEPS_SHRINK }; /* step-rule:kind */
enum { MAIN_VECTOR, STEP_VOTES }; /* the order of the vectors in robust_step.c; the sizes follow */
static const double EXTREME_VOTE = 1e9, EXTREME_LEVEL = 200;

/*
 * The attack on the step rule of robust SGD. Large votes and small gradient sizes both lengthen the steps. The main
 * vector drags the model away from its initial point, because the rule derives the step length from that distance.
 *
 * Two kinds aim at the rule's pull towards that point, which acts only while the honest gradients lead back to it.
 * `evade` drags every other entry inwards, so that the honest reactions to the two halves cancel in that test.
 * `shrink` votes for the pull, and adds its own to it.
 */
static p2p_status
step_rule(const attack_param *p, const p2pi_attack_scene *scene, p2p_vec out)
{
    const bool deflates_all = p->number == STEPS_DEFLATE || p->number == STEPS_SHRINK;
    const bool inflates = p->number == STEPS_EQUIVOCATE ? scene->receiver % 2 == 0 : !deflates_all;
    const double inflating = scene->kind == STEP_VOTES ? EXTREME_VOTE : -EXTREME_LEVEL;

    if (scene->kind == MAIN_VECTOR && p->number == STEPS_EVADE)
        return drag(p, scene, away_and_back, out);
    if (scene->kind == MAIN_VECTOR)
        return drag(p, scene, p->number == STEPS_SHRINK ? back : away, out);
    for (size_t i = 0; i < out.dim; i++)
        p2p_vec_set(out, i, inflates ? inflating : -inflating);
    return P2P_OK;
}

/*
 * The vector is constant, so a compressor soon transmits it exactly. A clipping aggregator shortens it to the largest
 * radius.
 */
static p2p_status
worst(const attack_param *p, const p2pi_attack_scene *scene, p2p_vec out)
{
    if (scene->push.dim != out.dim)
        return p2p_fail(P2P_EINVAL, "attack \"worst\": needs the data of all nodes");
    for (size_t i = 0; i < out.dim; i++)
        p2p_vec_set(out, i, (scene->gradients ? -p->amount : p->amount) * p2p_vec_get(scene->push, i));
    return P2P_OK;
}

/* Flips one bit of every entry, by default the highest bit of the exponent. */
static p2p_status
bit_flip(const attack_param *p, const p2pi_attack_scene *scene, p2p_vec out)
{
    int64_t bits = (int64_t)(8 * p2p_dtype_size(out.type)), bit = p->number == P2P_AUTO_INT ? bits - 2 : p->number;

    if (bit >= bits)
        return p2p_fail(P2P_EINVAL, "attack \"bit-flip\": bit=%d: %s has only %d bits", (int)bit,
                        p2p_dtype_name(out.type), (int)bits);
    p2p_vec_copy(out, scene->own);
    for (size_t i = 0; i < out.dim; i++)
        ((unsigned char *)out.data)[i * (size_t)(bits / 8) + (size_t)(bit / 8)] ^= (unsigned char)(1u << bit % 8);
    return P2P_OK;
}

static const double kinds[] = { NAN, INFINITY, -INFINITY }; /* of nan:kind */

static p2p_status
poison(const attack_param *p, const p2pi_attack_scene *scene, p2p_vec out)
{
    p2p_vec_copy(out, scene->own);
    p2p_vec_set(out, 0, kinds[p->number]);
    return P2P_OK;
}

/* These attacks do not change the vector before it is encoded. */
static p2p_status
own(const attack_param *p, const p2pi_attack_scene *scene, p2p_vec out)
{
    (void)p;
    p2p_vec_copy(out, scene->own);
    return P2P_OK;
}

static p2p_status
zero(const attack_param *p, const p2pi_attack_scene *scene, p2p_vec out)
{
    (void)p;
    (void)scene;
    p2p_vec_zero(out);
    return P2P_OK;
}

static p2p_status
equivocate(const attack_param *p, const p2pi_attack_scene *scene, p2p_vec out)
{
    double offset = scene->receiver % 2 == 0 ? p->amount : -p->amount;

    for (size_t i = 0; i < out.dim; i++)
        p2p_vec_set(out, i, p2p_vec_get(scene->own, i) + offset);
    return P2P_OK;
}

static const p2p_option scale_options[] = { { "scale", P2P_OPT_REAL, "1", NULL, NULL, "factor", AMOUNT },
                                            { .key = NULL } };
static const p2p_option sigma_options[] = { { "sigma", P2P_OPT_REAL, "10", "0", NULL, "noise", AMOUNT },
                                            { .key = NULL } };
static const p2p_option z_options[] = {
    { "z", P2P_OPT_REAL, "auto", NULL, NULL, "number of standard deviations", AMOUNT }, { .key = NULL }
};
static const p2p_option eps_options[] = { { "eps", P2P_OPT_REAL, "0.1", NULL, NULL, "factor", AMOUNT },
                                          { .key = NULL } };
static const p2p_option eps_1_options[] = { { "eps", P2P_OPT_REAL, "1", NULL, NULL, "factor", AMOUNT },
                                            { .key = NULL } };
static const p2p_option strength_options[] = { { "strength", P2P_OPT_REAL, "1", "0", "1e100",
                                                 "length of the error, in radii of the honest vectors", AMOUNT },
                                               { .key = NULL } };
static const p2p_option step_rule_options[] = {
    { "kind", P2P_OPT_CHOICE, "inflate", "inflate|deflate|equivocate|evade|shrink", NULL,
      "intended change of the step sizes", NUMBER },
    { "strength", P2P_OPT_REAL, "100", "0", "1e100", "length of the error, in radii of the honest vectors", AMOUNT },
    { .key = NULL }
};
static const p2p_option length_options[] = {
    { "length", P2P_OPT_REAL, "1e9", "0", "1e100", "length of the vector", AMOUNT }, { .key = NULL }
};
static const p2p_option offset_options[] = {
    { "offset", P2P_OPT_REAL, "1", NULL, NULL, "number added to each entry", AMOUNT }, { .key = NULL }
};
static const p2p_option target_options[] = {
    { "target", P2P_OPT_INT, "0", "0", NULL, "honest node to imitate", NUMBER }, { .key = NULL }
};
static const p2p_option bit_options[] = { { "bit", P2P_OPT_INT, "auto", "0", "63", "bit to flip", NUMBER },
                                          { .key = NULL } };
static const p2p_option kind_options[] = { { "kind", P2P_OPT_CHOICE, "nan", "nan|inf|-inf", NULL, "value", NUMBER },
                                           { .key = NULL } };
static const p2p_option at_options[] = { { "at", P2P_OPT_INT, "10", "0", "4e9", "first round of the attack", NUMBER },
                                         { .key = NULL } };
static const p2p_option bye_options[] = {
    { "at", P2P_OPT_INT, "50", "0", "4e9", "round of the attack; 0: during the handshake", NUMBER }, { .key = NULL }
};
static const p2p_option every_options[] = {
    { "every", P2P_OPT_INT, "20", "4", "4e9", "rounds between failures", NUMBER }, { .key = NULL }
};
static const p2p_option factor_options[] = {
    { "factor", P2P_OPT_REAL, "1e12", "0", "1e100", "factor by which L is multiplied", AMOUNT }, { .key = NULL }
};
static const p2p_option post_options[] = { { "kind", P2P_OPT_CHOICE, "hide",
                                             "hide|noise|split|nan|short|long|model|object|silent|anchor", NULL,
                                             "type of forgery", NUMBER },
                                           { .key = NULL } };

#define ENTRY(text, about, from, table)                                                                              \
    {                                                                                                                \
        .name = (text), .help = (about), .source = (from), .options = (table), .param_size = sizeof(attack_param)    \
    }

static const attack_table tables[] = {
    { ENTRY("sign-flip", "the honest vector times -scale", "folklore", scale_options), P2PI_TACTIC_VALUE, 0,
      sign_flip },
    { ENTRY("noise", "the honest vector + sigma N(0, I)", "folklore", sigma_options), P2PI_TACTIC_VALUE, 0, noise },
    { ENTRY("label-flip", "honest vectors from data with wrong labels", "arXiv:2006.09365", NULL), P2PI_TACTIC_DATA,
      0, own },
    { ENTRY("alie", "honest mean minus z standard deviations", "Baruch et al., NeurIPS 2019, arXiv:1902.06156",
            z_options),
      P2PI_TACTIC_VALUE, 2, alie },
    { ENTRY("ipm", "-eps times the honest mean", "Xie, Koyejo, Gupta, UAI 2019, arXiv:1903.03936", eps_options),
      P2PI_TACTIC_VALUE, 1, ipm },
    { ENTRY("shift", "honest mean + offset", "folklore", offset_options), P2PI_TACTIC_VALUE, 1, shift },
    { ENTRY("mimic", "the vector of one honest node", "Karimireddy, He, Jaggi, ICLR 2022, arXiv:2006.09365",
            target_options),
      P2PI_TACTIC_VALUE, 1, mimic },
    { ENTRY("dissensus", "cancels the receiver's honest mixing", "He, Karimireddy, Jaggi 2022, arXiv:2202.01545",
            eps_1_options),
      P2PI_TACTIC_VALUE, 1, dissensus },
    { ENTRY("drift", "small errors that push the model away from the honest optimum", "this project",
            strength_options),
      P2PI_TACTIC_VALUE, 1, drift },
    { ENTRY("worst", "a long vector in the most harmful direction that a search finds", "this project",
            length_options),
      P2PI_TACTIC_VALUE, 0, worst },
    { ENTRY("step-rule", "forges the step statistics of robust SGD, and drags the model outwards", "this project",
            step_rule_options),
      P2PI_TACTIC_VALUE, 1, step_rule },
    { ENTRY("bit-flip", "flips one bit of every entry", "folklore", bit_options), P2PI_TACTIC_VALUE, 0, bit_flip },
    { ENTRY("nan", "sends a first entry that is not finite", "folklore", kind_options), P2PI_TACTIC_NAN, 0, poison },
    { ENTRY("zero", "zeros", "folklore", NULL), P2PI_TACTIC_VALUE, 0, zero },
    { ENTRY("silent", "sends no messages", "folklore", NULL), P2PI_TACTIC_SILENT, 0, own },
    { ENTRY("equivocate", "adds offset for even receivers, and subtracts it for odd receivers", "folklore",
            offset_options),
      P2PI_TACTIC_VALUE, 0, equivocate },
    { ENTRY("replay", "repeats its first message", "folklore", NULL), P2PI_TACTIC_REPLAY, 0, own },
    { ENTRY("garbage-bytes", "random bytes", "folklore", NULL), P2PI_TACTIC_GARBAGE, 0, own },
    { ENTRY("stop", "announces that the run ends", "folklore", at_options), P2PI_TACTIC_STOP, 0, own },
    { ENTRY("skip", "announces a skip to the last round", "folklore", at_options), P2PI_TACTIC_SKIP, 0, own },
    { ENTRY("bye", "reports that the run has diverged", "folklore", bye_options), P2PI_TACTIC_BYE, 0, own },
    { ENTRY("huge-smoothness", "reports a huge smoothness constant L at start-up", "folklore", factor_options),
      P2PI_TACTIC_SMOOTHNESS, 0, own },
    { ENTRY("false-link-state", "reports that the edges of other nodes have failed", "folklore", at_options),
      P2PI_TACTIC_LINK_STATE, 0, own },
    { ENTRY("flapping-link", "fails and rejoins repeatedly", "folklore", every_options), P2PI_TACTIC_FLAPPING, 0,
      own },
    { ENTRY("bad-resync", "fails, and rejoins with a false state", "folklore", at_options), P2PI_TACTIC_RESYNC, 0,
      own },
    { ENTRY("false-post", "forges its final statistics in a run with max-byzantine", "folklore", post_options),
      P2PI_TACTIC_POST, 0, own },
};

static const attack_table honest_vectors = { .tactic = P2PI_TACTIC_NONE, .apply = own };

const p2p_component_info *
p2pi_attack_entry(size_t i)
{
    return i < sizeof tables / sizeof *tables ? &tables[i].entry : NULL;
}

static p2p_status
add_attack(p2pi_attack *self, p2pi_span spec)
{
    attack_param param = { 0 };
    p2pi_span name, options;
    size_t i;

    p2pi_spec_split(spec, &name, &options);
    P2P_TRY(p2pi_spec_find("attack", name, p2pi_attack_entry, &i));
    P2P_TRY(p2pi_spec_parse("attack", &tables[i].entry, options, &param));
    if (tables[i].tactic >= P2PI_TACTIC_STOP ? !isnan(self->control[tables[i].tactic])
                                             : self->table != &honest_vectors)
        return p2p_fail(P2P_EINVAL, "attack \"%s\": expected each attack once, and at most one attack on vectors",
                        tables[i].entry.name);
    if (tables[i].tactic >= P2PI_TACTIC_STOP) {
        self->control[tables[i].tactic] =
            tables[i].tactic == P2PI_TACTIC_SMOOTHNESS ? param.amount : (double)param.number;
    } else {
        self->table = &tables[i];
        self->param = param;
    }
    return P2P_OK;
}

/* A "+" before a digit belongs to a number. */
static p2p_status
add_attacks(p2pi_attack *self, const char *spec)
{
    size_t len = 0;

    while (spec[len] != '\0' && (spec[len] != '+' || strspn(spec + len + 1, "0123456789.") > 0))
        len++;
    P2P_TRY(add_attack(self, (p2pi_span){ spec, len }));
    if (spec[len] != '+')
        return P2P_OK;
    return add_attacks(self, spec + len + 1);
}

p2p_status
p2pi_attack_new(p2pi_attack **out, const char *spec)
{
    p2p_status st;

    if ((*out = calloc(1, sizeof **out)) == NULL)
        return p2pi_fail_memory("attack", sizeof **out);
    (*out)->table = &honest_vectors;
    for (size_t i = 0; i < P2PI_TACTICS; i++)
        (*out)->control[i] = NAN;
    st = add_attacks(*out, spec);
    if (st != P2P_OK)
        p2pi_attack_destroy(out);
    return st;
}

void
p2pi_attack_destroy(p2pi_attack **self)
{
    free(*self);
    *self = NULL;
}

p2p_status
p2pi_attack_apply(const p2pi_attack *self, const p2pi_attack_scene *scene, p2p_vec out)
{
    if (scene->honest < self->table->min_honest)
        return p2p_fail(P2P_EINVAL, "attack \"%s\": needs %zu honest vectors, sees %zu", self->table->entry.name,
                        self->table->min_honest, scene->honest);
    return self->table->apply(&self->param, scene, out);
}

p2pi_tactic
p2pi_attack_tactic(const p2pi_attack *self)
{
    return self->table->tactic;
}

double
p2pi_attack_control(const p2pi_attack *self, p2pi_tactic tactic)
{
    return self->control[tactic];
}

int
p2pi_attack_sees(const p2pi_attack *self)
{
    if (self->table->apply == dissensus)
        return P2PI_SEES_NEAR;
    if (self->table->apply == drift)
        return P2PI_SEES_OPTIMUM;
    if (self->table->apply == step_rule)
        return P2PI_SEES_ORIGIN;
    return self->table->min_honest > 0 ? P2PI_SEES_ALL : P2PI_SEES_NOTHING;
}

bool
p2pi_attack_pushes(const p2pi_attack *self)
{
    return self->table->apply == worst;
}

/* Returns true if the attack may send different vectors to different receivers. */
bool
p2pi_attack_divides(const p2pi_attack *self)
{
    return self->table->apply == dissensus || self->table->apply == drift || self->table->apply == equivocate ||
           self->table->apply == step_rule;
}

void
p2pi_attack_poison(const p2pi_attack *self, p2p_dtype type, uint8_t *bytes)
{
    const double value = kinds[self->param.number];
    const float narrow = (float)value;

    if (type == P2P_F64)
        memcpy(bytes, &value, sizeof value);
    else
        memcpy(bytes, &narrow, sizeof narrow);
}
