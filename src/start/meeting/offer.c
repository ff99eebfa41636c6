/* An offer is the swarm configuration as it is sent to a guest, with no nodes and no file names. */
#include "start/meeting/offer.h"

#include "core/base/crc32.h"
#include "core/base/fail.h"
#include "core/base/spec.h"
#include "core/base/text.h"
#include "core/swarm/configuration.h"
#include "core/swarm/site_graph.h"
#include "tables/data/formats/lines.h"
#include "tables/data/origin.h"
#include "tables/data/scan.h"
#include "tables/data/site_options.h"

#include <errno.h>
#include <p2popt/internal/swarm_details.h>
#include <p2popt/internal/topology_details.h>
#include <p2popt/unstable/spec_traits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { SPEC_SIZE = 2 * P2P_TEXT_MAX };

/* ---- the data */

/* Keep only the shared options of the `data` setting, since each site has its own path and reading options. */
static p2p_status
remove_path(p2p_swarm *offer)
{
    p2pi_origin origin;

    P2P_TRY(p2pi_origin_find(&origin, p2p_swarm_get(offer, "data")));
    return p2p_swarm_set(offer, "data", p2pi_options_shared(&origin, P2PI_READING_OPTIONS).s);
}

p2p_status
p2pi_offer_check_table(const char *data)
{
    p2pi_origin origin;

    P2P_TRY(p2pi_origin_find(&origin, data));
    if (access(origin.input.path, R_OK) == 0)
        return P2P_OK;
    p2p_fail(P2P_EIO, "%s: cannot be read: %s", origin.input.path, strerror(errno));
    return p2pi_lines_has_parts(origin.input.path, origin.format->suffixes) ? P2P_OK : P2P_EIO;
}

/*
 * Returns a digest of the data set's column names, or 0 if they are unknown. The checksums of the names are added, so
 * the order of the features does not matter.
 */
uint32_t
p2pi_offer_columns(const p2p_swarm *swarm)
{
    const char *data = p2p_swarm_get(swarm, "data");
    p2pi_table_owner owner = { "site", .columns = swarm->columns };
    uint32_t digest = 0;
    p2pi_scan *scan;

    if (*data == '\0')
        return 0;
    if (p2pi_scan_of_site(&scan, data, &owner) != P2P_OK) /* a digest of 1 differs from that of the inviter */
        return swarm->columns != NULL && owner.culprit[0] != '\0';
    for (size_t i = 0; i < scan->profile.count; i++) {
        const char *name = scan->profile.columns[i].name;

        digest += name != NULL ? p2pi_crc32(i == 0, name, strlen(name)) : 1;
    }
    p2pi_scan_destroy(&scan);
    return digest;
}

static p2p_status
insert_path(p2p_swarm *swarm, const char *data)
{
    p2pi_span format, options;
    p2p_text spec;

    p2pi_spec_split(p2pi_span_of(p2p_swarm_get(swarm, "data")), &format, &options);
    P2P_TRY(p2pi_options_join(&spec, options, data));
    return p2p_swarm_set(swarm, "data", spec.s);
}

/* ---- the graph */

/*
 * Returns true if a topology spec may refer to a file. It searches the whole text because specs can be nested, and
 * relies on these two names having no aliases.
 */
static bool
names_file(const char *spec)
{
    return strstr(spec, "file") != NULL || strstr(spec, "periodic") != NULL;
}

static void
list_edges(const p2p_topology *graph, char spec[SPEC_SIZE])
{
    for (size_t i = 0; i < p2p_topology_size(graph); i++) {
        const p2p_neighbourhood near = p2p_topology_at(graph, i);

        for (size_t k = 0; k < near.degree; k++)
            if (near.peers[k] > i)
                p2pi_text_append(spec, SPEC_SIZE, "%s%zu-%u", spec[0] == '\0' ? "edges:" : "/", i, near.peers[k]);
    }
}

/*
 * Replace the offer's topology by an explicit edge list. Comparing the hashes detects any weights or directions that
 * the list would lose.
 */
static p2p_status
inline_graph(p2p_swarm *offer, const p2p_swarm *swarm)
{
    const size_t nodes = p2p_swarm_size(swarm);
    const char *given = p2p_swarm_get(offer, "topology"), *mixing = p2p_swarm_get(offer, "mixing");
    const uint64_t seed = strtoull(p2p_swarm_get(offer, "seed"), NULL, 10);
    p2p_topology *graph, *copy = NULL;
    char spec[SPEC_SIZE] = "";
    p2p_status st;

    P2P_TRY(p2pi_site_graph(&graph, swarm, given, nodes));
    list_edges(graph, spec);
    if (strlen(spec) < P2P_TEXT_MAX && p2p_topology_new(&copy, spec, mixing, nodes, seed) == P2P_OK &&
        p2p_topology_hash(copy) == p2p_topology_hash(graph))
        st = p2p_swarm_set(offer, "topology", spec);
    else
        st = p2p_fail(P2P_ENOTSUP,
                      "topology %s cannot be sent with a ticket: expected a static, unweighted, undirected graph "
                      "with up to about 50 edges. Otherwise use p2popt init",
                      given);
    p2p_topology_destroy(&graph);
    p2p_topology_destroy(&copy);
    return st;
}

/* ---- the whole offer */

/* Fail with `status` if the settings cannot be used with tickets. */
static p2p_status
check(const p2p_swarm *offer, p2p_status status)
{
    const char *shard = p2p_swarm_get(offer, "shard");

    if (strcmp(p2p_swarm_get(offer, "security"), "curve") != 0)
        return p2p_fail(status, "security %s: tickets need curve", p2p_swarm_get(offer, "security"));
    if (*p2p_swarm_get(offer, "data") != '\0' && !(p2p_swarm_spec(offer, "shard")->traits & P2P_SPEC_OWN_TABLES))
        return p2p_fail(status, "shard %s: with tickets each site has its own data set: expected own", shard);
    if (p2p_swarm_spec(offer, "mixing")->traits & P2P_SPEC_FILE)
        return p2p_fail(
            status, "mixing %s names a file, which cannot be sent with a ticket: expected built-in mixing weights",
            p2p_swarm_get(offer, "mixing"));
    return P2P_OK;
}

p2p_status
p2pi_offer_make(char **text, const p2p_swarm *swarm)
{
    p2p_swarm *offer;
    p2p_status st = P2P_OK;

    *text = NULL;
    P2P_TRY(check(swarm, P2P_ENOTSUP));
    P2P_TRY(p2p_swarm_copy_settings(&offer, swarm));
    if (*p2p_swarm_get(offer, "data") != '\0')
        st = remove_path(offer);
    if (st == P2P_OK && names_file(p2p_swarm_get(offer, "topology")))
        st = inline_graph(offer, swarm);
    if (st == P2P_OK)
        st = p2p_swarm_to_text(offer, text);
    p2p_swarm_destroy(&offer);
    return st;
}

static p2p_status
check_received(const p2p_swarm *offer, const char *data, size_t nodes)
{
    if (p2p_swarm_size(offer) > 0 || nodes > P2PI_OFFER_NODES_MAX)
        return p2p_fail(P2P_EPROTO, "the inviter's settings list nodes, or are for more than %d nodes",
                        P2PI_OFFER_NODES_MAX);
    for (const p2p_option *option = p2p_swarm_options(); option->key != NULL; option++)
        if (!p2pi_text_is_plain_utf8(p2p_swarm_get(offer, option->key)))
            return p2p_fail(P2P_EPROTO, "the inviter's settings have invisible characters in the setting %s",
                            option->key);
    if (names_file(p2p_swarm_get(offer, "topology")))
        return p2p_fail(P2P_EPROTO, "the inviter's settings name a file: topology %s",
                        p2p_swarm_get(offer, "topology"));
    if ((*p2p_swarm_get(offer, "data") != '\0') != (data != NULL))
        return p2p_fail(P2P_EPROTO, "the inviter's settings need %s data set, unlike its ticket",
                        data != NULL ? "no" : "a");
    return check(offer, P2P_EPROTO) == P2P_OK ? P2P_OK : p2pi_fail_context(P2P_EPROTO, "the inviter's settings");
}

p2p_status
p2pi_offer_open(p2p_swarm **out, const char *text, const char *data, const p2p_peer *records, size_t nodes)
{
    p2p_status st = p2p_swarm_from_text(out, "the inviter's settings", text);

    if (st == P2P_OK)
        st = check_received(*out, data, nodes);
    if (st == P2P_OK && data != NULL)
        st = insert_path(*out, data);
    for (size_t rank = 0; rank < nodes && st == P2P_OK; rank++)
        st = records != NULL ? p2p_swarm_add_peer(*out, &records[rank]) : p2p_swarm_add(*out, NULL, NULL);
    if (st != P2P_OK)
        p2p_swarm_destroy(out);
    return st;
}
