/*
 * Initialises a composed method (compose.h) and runs its source, uplink and downlink as stages.
 *
 * The source computes each node's vector, the uplink aggregates these into a direction at the root (the parameter
 * server), and the downlink distributes the result. A "row" is a method's static choice of the three parts.
 */
#include "core/method/parallel/compose.h"

enum { MODE_EF21, MODE_MCM };

/* ---- start */

/* The swarm's `compressor` setting overrides the default of option `up`, but conflicts with any other value. */
static p2p_status
check_option_up(const p2pi_compose *self, const p2p_run_info *at)
{
    for (const p2p_option *o = self->row.options; o->key != NULL; o++)
        if (o->offset == offsetof(p2pi_compose, up_spec) && strcmp(at->compressor, "auto") != 0 &&
            strcmp(self->up_spec.s, o->value) != 0)
            return p2p_fail(P2P_EINVAL,
                            "method \"%s\": both up=%s and compressor \"%s\" are set: expected only one of them",
                            at->method, self->up_spec.s, at->compressor);
    return P2P_OK;
}

/* Option down-mode replaces the uncompressed model by another downlink, which needs a smaller step size. */
static void
apply_down_mode(p2pi_compose *self)
{
    const bool ef21 = self->down_mode == MODE_EF21;

    self->row.down = ef21 ? &p2pi_down_ef21 : &p2pi_down_mcm;
    self->row.needs = ef21 ? P2P_COMPRESSOR_CONTRACTIVE : P2P_COMPRESSOR_UNBIASED;
    self->row.wanted = ef21 ? "contractive; use down-mode=mcm" : "unbiased; use down-mode=ef21";
    self->down_share = ef21 ? 0.25 : 1 / (2 + 8 * self->omega_down + 8 * pow(self->omega_down, 1.5));
    self->alpha_down = NAN;
}

static p2p_status
choose_downlink(p2pi_compose *self, p2p_method_context *m)
{
    const char *spec = p2pi_down_spec(self, m);
    const p2p_compressor_constants *c;

    if (p2pi_down_is_exact(self) && strcmp(spec, "identity") == 0)
        return P2P_OK;
    P2P_TRY(p2p_method_compressor_constants(m, spec, 0, &c, NULL));
    self->omega_down = p2pi_omega(c);
    const bool has_mode = self->row.down == &p2pi_down_model; /* the remedy is then the other down-mode */

    if (has_mode)
        apply_down_mode(self);
    if (self->row.needs == 0 || (c->traits & (self->row.needs | P2P_COMPRESSOR_LOSSLESS)))
        return P2P_OK;
    return p2p_fail(P2P_ENOTSUP, "method \"%s\": down=%s is not %s%s", m->setting->method, spec, self->row.wanted,
                    has_mode ? "" : p2pi_scaling_advice(m, spec, self->row.needs));
}

/* The spec names an optimiser with its options and schedule, such as "heavy-ball:beta=0.8,schedule=cosine". */
static p2p_status
parse_optimiser(p2pi_compose *self, const p2p_method_context *m)
{
    const char *spec = self->optimiser_spec.s;

    if (spec[0] == '\0' || strcmp(spec, "sgd") == 0)
        return P2P_OK;
    if (p2p_problem_flags(m->problem) & P2P_PROBLEM_PROX)
        return p2p_fail(
            P2P_ENOTSUP,
            "method \"%s\": optimiser=%s: a problem with a constraint set or a shared regulariser needs sgd",
            m->setting->method, spec);
    return p2pi_optimiser_parse("optimiser", self->optimiser_spec, &self->optimiser_options, &self->common.schedule);
}

static p2p_status
read_options(p2pi_compose *self, p2p_method_context *m)
{
    const p2p_compressor_constants *c;

    p2pi_unwrap(&self->up_spec);
    p2pi_unwrap(&self->down_spec);
    p2pi_unwrap(&self->optimiser_spec);
    P2P_TRY(check_option_up(self, m->setting));
    P2P_TRY(p2pi_need_traits(m, self->row.needs, self->row.wanted, &c));
    if (self->row.memory == P2P_MEMORY_ERROR_FEEDBACK && self->up_spec.s[0] != '\0')
        P2P_TRY(p2p_method_compressor_constants(m, p2pi_up_spec(self, m), 0, &c, NULL));
    P2P_TRY(choose_downlink(self, m));
    P2P_TRY(parse_optimiser(self, m));
    if (!self->row.source->chooses_step)
        P2P_TRY(p2pi_choose_step(self, m, c));
    return p2pi_check_part(m, self->part);
}

static p2p_status
run(p2pi_part_fn *function, p2pi_compose *self, p2p_method_context *m)
{
    return function != NULL ? function(self, m) : P2P_OK;
}

/* A row that only averages needs neither m->g nor its own message after sending. This saves two vectors. */
static p2p_status
make_direction(p2pi_compose *self, p2p_method_context *m, const p2pi_row *row)
{
    if (row->up != &p2pi_up_mean || row->down != &p2pi_down_direction ||
        (p2p_problem_flags(m->problem) & P2P_PROBLEM_CONSENSUS))
        return p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->out);
    self->opening.flags |= p2pi_is_summed(self, m) ? P2P_COLLECTIVE_SUM_ONLY : 0;
    self->out = m->g;
    return P2P_OK;
}

/* Returns true if the method can run on chunks of the vector independently. The optimiser may restrict this later. */
static bool
is_separable(const p2pi_compose *self)
{
    const p2pi_row *row = &self->row;
    const bool has_separable_row = row->source->separable && row->up->separable && row->down->separable;

    return has_separable_row && self->part == 0 && !self->rescale;
}

p2p_status
p2pi_compose_start(p2pi_compose *self, p2p_method_context *m, const p2pi_row *row)
{
    static const p2pi_source gradient = { .separable = true };
    const p2pi_source *source = row->source != NULL ? row->source : &gradient;

    self->row = *row;
    self->row.source = source;
    self->gradients = self->exchanges = 1;
    self->down_share = 1;
    self->paced = (p2pi_paced){ .on = row->paces && p2p_method_allow_timed_rounds(m), .shortening = 1, .size = 1 };
    P2P_TRY(read_options(self, m));
    m->separable = is_separable(self) ? P2P_SEPARABLE_BY_ENTRIES : P2P_INSEPARABLE;
    P2P_TRY(make_direction(self, m, row));
    P2P_TRY(run(source->start, self, m));
    P2P_TRY(run(self->row.up->start, self, m));
    P2P_TRY(run(self->row.down->start, self, m));
    if (self->paced.on)
        P2P_TRY(p2pi_paced_open(&self->paced, m, self->opening.route));
    if (self->delay)
        P2P_TRY(p2p_state_vector(m, "late", P2P_STATE_LOCAL, 0, &self->late));
    p2p_method_set_passes(m, self->gradients - 1 + self->exchanges);
    return source->step != NULL ? P2P_OK : p2pi_optimiser_start(&self->optimiser, m, &self->optimiser_options);
}

p2p_status
p2pi_compose_agreed(void *instance, p2p_method_context *m)
{
    p2pi_compose *self = instance;

    return run(self->row.source->agreed, self, m);
}

/* ---- stages */

static bool
computes(const p2pi_compose *self, const p2p_method_context *m)
{
    return m->pass < self->gradients && !self->absent;
}

typedef p2p_status paced_fn(p2pi_paced *self, p2p_method_context *m);

/*
 * The links stay idle until the pass that computes the round's last gradient. With round-duration set, run the
 * function of paced_steps.h before that of the link. Either may be NULL.
 */
static p2p_status
run_link(paced_fn *paced, p2pi_part_fn *function, p2pi_compose *self, p2p_method_context *m)
{
    if (m->pass + 1 < self->gradients)
        return P2P_OK;
    if (self->paced.on && paced != NULL)
        P2P_TRY(paced(&self->paced, m));
    return run(function, self, m);
}

/* The compression error is rescaled first, because the point of a source may depend on it. */
static p2p_view
up_point(void *instance, p2p_method_context *m)
{
    p2pi_compose *self = instance;
    p2p_view point;

    if (m->pass == 0 && self->rescale && self->opening.memory == P2P_MEMORY_ERROR_FEEDBACK)
        p2p_collective_scale_error(m, self->up, p2pi_error_weight(self, m));
    self->absent = self->part > 0 && !p2p_method_sample_participants(m, (size_t)self->part, m->round);
    if (!computes(self, m) || self->delay)
        return P2P_NO_VECTOR;
    point = self->row.source->point != NULL ? self->row.source->point(self, m) : p2pi_model(self, m);
    if (self->paced.on)
        p2pi_paced_draw(&self->paced, m);
    return point;
}

static p2p_status
up_send(void *instance, p2p_method_context *m)
{
    p2pi_compose *self = instance;

    if (self->paced.on)
        self->gradients = m->pass + (p2pi_paced_count(&self->paced, m) ? 1 : 2);
    if (computes(self, m))
        P2P_TRY(run(self->row.source->compute, self, m));
    return run_link(p2pi_paced_send_up, self->row.up->send, self, m);
}

static p2p_view
delayed_point(void *instance, p2p_method_context *m)
{
    p2pi_compose *self = instance;

    return self->delay ? p2pi_model(self, m) : P2P_NO_VECTOR;
}

static p2p_status
up_receive(void *instance, p2p_method_context *m)
{
    p2pi_compose *self = instance;

    if (self->delay)
        p2p_vec_copy(self->late, p2p_view_of(m->g));
    return run_link(p2pi_paced_receive_up, self->row.up->receive, self, m);
}

static p2p_status
down_send(void *instance, p2p_method_context *m)
{
    p2pi_compose *self = instance;

    P2P_TRY(run_link(NULL, self->row.up->updated, self, m));
    return run_link(p2pi_paced_send_down, self->row.down->send, self, m);
}

static p2p_status
down_receive(void *instance, p2p_method_context *m)
{
    p2pi_compose *self = instance;

    return run_link(p2pi_paced_receive_down, self->row.down->receive, self, m);
}

const p2p_stage p2pi_compose_stages[2] = { { up_point, up_send, delayed_point, up_receive },
                                           { NULL, down_send, NULL, down_receive } };
