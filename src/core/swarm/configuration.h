/* The in-memory form of a swarm configuration: its settings, its nodes and its layout. */
#ifndef P2PI_CONFIGURATION_H
#define P2PI_CONFIGURATION_H

#include <p2popt/problem.h>
#include <p2popt/swarm.h>
#include <p2popt/unstable/spec_traits.h>

#include "core/swarm/layout.h"

/* The types of settings.def. */
typedef p2p_spec P2PI_SETTING_SPEC;
typedef p2p_text P2PI_SETTING_TEXT;
typedef int64_t P2PI_SETTING_INT, P2PI_SETTING_BOOL, P2PI_SETTING_CHOICE, P2PI_SETTING_SIZE;
typedef double P2PI_SETTING_REAL, P2PI_SETTING_STEP, P2PI_SETTING_TIME, P2PI_SETTING_RATE;

/** A member for each row of settings.def, and values that follow from them. */
typedef struct {
#define P2PI_SETTING(name, member, type, ...) P2PI_SETTING_##type member;
#include "core/swarm/settings.def"
#undef P2PI_SETTING
    double straggler_seconds;  /* INFINITY: never; NaN: auto */
    bool is_continuous;        /* continuous mode (rounds: unlimited) */
    bool compresses_by_itself; /* the options of the method already select this compressor */
} p2pi_configuration;

/** The values of the `security` setting. */
enum { P2PI_SECURITY_CURVE, P2PI_SECURITY_NONE, P2PI_SECURITY_INSECURE };

enum { P2PI_SETTINGS_MAX = 40 };

/**
 * The format of a configuration fixes its defaults, so changing one of them needs a new number. In format 1, which is
 * that of 0.11.0, gossip-lbfgs and its graph are not among them.
 */
enum { P2PI_SWARM_FORMAT = 2 };

typedef struct {
    char *endpoint;      /* or NULL */
    char public_key[41]; /* empty: none */
    char signing_key[41];
    char name[P2P_NAME_MAX]; /* empty: none */
    unsigned line;           /* of the file; 0: none */
} p2pi_member;

/** The index of each setting in the arrays of a swarm. */
enum {
#define P2PI_SETTING(name, member, ...) P2PI_SETTING_##member,
#include "core/swarm/settings.def"
#undef P2PI_SETTING
};

struct p2p_swarm {
    p2pi_configuration values;
    unsigned format;
    char text[P2PI_SETTINGS_MAX]
             [P2P_TEXT_MAX];                /* each setting as p2p_swarm_get returns it; specs are kept verbatim */
    unsigned line[P2PI_SETTINGS_MAX];       /* line of each setting in the file; 0: none */
    unsigned char given[P2PI_SETTINGS_MAX]; /* 0: the setting has its default, which may depend on others */
    char *path;                             /* of the file; NULL: none */
    char *columns;                          /* the text of the `columns` setting; NULL: none */
    p2pi_member *members;
    size_t count, capacity;
    struct p2pi_seat *records; /* by seat (seats.h); NULL: the founders are the only members */
    char *peer_records_file;   /* where signed peer records are saved; NULL: none */
    uint64_t tensor_names;     /* see p2p_swarm_set_tensor_names */
    bool is_launched;          /* a launcher has started the nodes, so they connect without a proxy */
    bool confines_paths;       /* the file may name only files in its own folder (swarm_folder.h) */
    p2pi_layout *layout;       /* once built, the configuration is fixed */
};

/** Return P2P_EPARSE for an unknown setting. The message suggests a similar setting, or a name from `further`. */
p2p_status p2pi_swarm_unknown(const char *setting, const char *further);

/** Read a configuration from text. path appears in errors. */
p2p_status p2pi_swarm_parse(p2p_swarm **out, const char *path, const uint8_t *text, size_t len);

/** Give all omitted settings the defaults of this format. */
p2p_status p2pi_swarm_set_format(p2p_swarm *self, unsigned format);

/** Returns the row of p2p_swarm_options() that has this name, or NULL. */
const p2p_option *p2pi_swarm_find(const char *setting);

/** Returns true if the setting was given explicitly, and false if it has its default. */
bool p2pi_swarm_is_given(const p2p_swarm *self, const char *setting);

/**
 * Let the default graph suit this problem, unless the layout exists. Only a swarm in one process may do so, because
 * separate nodes must derive the same graph from the configuration alone.
 */
p2p_status p2pi_swarm_expect(p2p_swarm *self, const p2p_problem *problem);

/** Build the layout, unless it exists. */
p2p_status p2pi_swarm_layout(p2p_swarm *self);

/** As p2p_swarm_tolerated. P2P_ENOMEM. */
p2p_status p2pi_swarm_tolerance(const p2p_swarm *self, size_t *f);

/** Put "FILE:LINE: " before the last error if the setting was read from a file. */
p2p_status p2pi_swarm_blame(const p2p_swarm *self, const char *setting, p2p_status status);

/**
 * Returns P2P_EINVAL unless a key pair is given exactly when security is curve, so that a configuration cannot
 * silently disable encryption.
 */
p2p_status p2pi_swarm_check_key_pair(const p2p_swarm *self, bool given);

/**
 * Copy the text of the `columns` setting, which only the data set reader interprets. P2P_EPARSE, P2P_EINVAL,
 * P2P_ENOMEM.
 */
p2p_status p2pi_swarm_set_columns(p2p_swarm *self, const char *text);

#endif
