/* Macros that define the vtables and option tables of the built-in methods. */
#ifndef P2PI_METHOD_TABLES_H
#define P2PI_METHOD_TABLES_H

#include <p2popt/unstable/method.h>

/** A trait of the COLD family only: it measures its step size, and works with the scales of its problem. */
enum { P2PI_METHOD_SCALES = 1 << 30 };
/** The method works on any connected subgraph, and lets acold finish a run that it cannot (p2p_conclusion). */
enum { P2PI_METHOD_HANDS_OVER = 1 << 27 };

/** Define the vtable of a method whose instance is a `type`, of which the first `bytes` hold the options. */
#define P2PI_TABLE(id, type, bytes, name, help, paper, options, ...)                                                 \
    const p2p_method p2pi_method_##id = {                                                                            \
        sizeof(p2p_method), { name, help, paper, options, bytes }, .instance_size = sizeof(type), __VA_ARGS__        \
    }
/**
 * state: the first member after the options. Then name, help, paper, options, and designated members of p2p_method.
 */
#define P2PI_METHOD(id, type, state, ...) P2PI_TABLE(id, type, offsetof(type, state), __VA_ARGS__)
#define P2PI_STAGES(list) .stages = list, .stage_count = sizeof(list) / sizeof(list)[0]

/* A row of an option table has key, default, range, help, and the struct and its member that get the value. */
/* clang-format off */
#define P2PI_OPTION(kind, key, value, min, max, help, type, member) \
    { key, kind, value, min, max, help, offsetof(type, member) }
#define P2PI_END { NULL, P2P_OPT_TEXT, NULL, NULL, NULL, NULL, 0 }
/* clang-format on */
#define P2PI_INT(...) P2PI_OPTION(P2P_OPT_INT, __VA_ARGS__)
#define P2PI_REAL(...) P2PI_OPTION(P2P_OPT_REAL, __VA_ARGS__)
#define P2PI_POSITIVE(key, value, ...) P2PI_REAL(key, value, "(0", NULL, __VA_ARGS__)
#define P2PI_FRACTION(key, value, ...) P2PI_REAL(key, value, "(0", "1", __VA_ARGS__)
/* An automatic fraction that the search may change. The method sets it by p2pi_if_auto. */
#define P2PI_GAIN(key, ...) P2PI_OPTION(P2P_OPT_STEP, key, "auto", __VA_ARGS__)
#define P2PI_COUNT(key, value, ...) P2PI_OPTION(P2P_OPT_COUNT, key, value, "1", "100%", __VA_ARGS__)
#define P2PI_BOOL(key, value, ...) P2PI_OPTION(P2P_OPT_BOOL, key, value, NULL, NULL, __VA_ARGS__)
#define P2PI_TEXT(key, value, ...) P2PI_OPTION(P2P_OPT_TEXT, key, value, NULL, NULL, __VA_ARGS__)
#define P2PI_CHOICE(key, value, words, ...) P2PI_OPTION(P2P_OPT_CHOICE, key, value, words, NULL, __VA_ARGS__)

/* Options that the engine implements. */
#define P2PI_OPTION_STEP(help) P2PI_OPTION(P2P_OPT_STEP, "step", "auto", "(0", NULL, help, p2p_method_options, step)
#define P2PI_STEP P2PI_OPTION_STEP("step size")
#define P2PI_LR(value) P2PI_OPTION(P2P_OPT_STEP, "step|lr", value, "(0", NULL, "step size", p2p_method_options, step)
#define P2PI_SCHEDULE(kind_, more_kinds)                                                                             \
    P2PI_CHOICE("schedule", kind_, "const|step|cosine|inv|sqrt|poly" more_kinds, "step size schedule",               \
                p2p_method_options, schedule.kind),                                                                  \
        P2PI_INT("warmup", "0", "0", "1e9", "number of rounds in which the step size grows linearly",                \
                 p2p_method_options, schedule.warmup),                                                               \
        P2PI_INT("every", "100", "1", "1e9", "rounds between reductions, with schedule=step", p2p_method_options,    \
                 schedule.every),                                                                                    \
        P2PI_FRACTION("factor", "0.1", "factor of each reduction, with schedule=step", p2p_method_options,           \
                      schedule.factor),                                                                              \
        P2PI_INT("total", "auto", "1", "1e9", "rounds until the final step size, with cosine or poly",               \
                 p2p_method_options, schedule.total),                                                                \
        P2PI_REAL("least", "0", "0", NULL, "final step size, with cosine or poly", p2p_method_options,               \
                  schedule.least),                                                                                   \
        P2PI_REAL("slope", "0.01", "0", NULL,                                                                        \
                  "inv divides the step size by 1 + slope k, and sqrt by the square root of that",                   \
                  p2p_method_options, schedule.slope),                                                               \
        P2PI_REAL("power", "1", "(0", "16", "exponent, with schedule=poly", p2p_method_options, schedule.power)
#define P2PI_OPTIONS_SCHEDULE P2PI_SCHEDULE("const", "")
#define P2PI_OPTIONS_AUTO_SCHEDULE P2PI_SCHEDULE("auto", "|auto")
#define P2PI_CLIP                                                                                                    \
    P2PI_REAL("clip", "0", "0", NULL, "clip gradients to this norm; 0: no clipping", p2p_method_options, clip),      \
        P2PI_REAL("clip-value", "0", "0", NULL, "clip gradient entries to this magnitude; 0: no clipping",           \
                  p2p_method_options, clip_value)

static inline bool
p2pi_schedule_is_constant(const p2p_step_schedule *self)
{
    return (self->kind == P2P_SCHEDULE_CONST || self->kind == P2P_SCHEDULE_AUTO) && self->warmup == 0;
}

#endif
