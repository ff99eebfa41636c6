/* The plug-ins that this process has loaded. */
#include "core/swarm/plugins.h"

#include "core/base/fail.h"
#include "core/base/file.h"
#include "core/base/host.h"
#include "core/base/text.h"
#include "core/method/method_family.h"
#include "core/swarm/spec_families.h"

#include <ctype.h>
#include <dlfcn.h>
#include <p2popt/internal/listing.h>
#include <p2popt/plugin.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { FAMILIES = 3, MEMBERS_MAX = 96, VERSION_MAX = 32, FILE_MAX = 1 << 30 };

static const p2p_family families[FAMILIES] = { P2P_FAMILY_METHOD, P2P_FAMILY_COMPRESSOR, P2P_FAMILY_AGGREGATOR };

/* A method, compressor or aggregator of a plug-in. The texts belong to the plug-in. */
typedef struct {
    p2p_family family;
    const char *name, *version;
    char digest[2 * crypto_hash_sha256_BYTES + 1];
} plugin_entry;

static plugin_entry members[MEMBERS_MAX];
static size_t member_count;

/* ---- loading */

static p2p_status
digest_of(const char *path, p2p_text *digest)
{
    uint8_t hash[crypto_hash_sha256_BYTES], *bytes;
    size_t len;
    const p2p_status st = p2pi_file_read(path, FILE_MAX, &bytes, &len);

    if (st != P2P_OK)
        return p2p_fail(st, "plug-in %s", p2p_last_error());
    crypto_hash_sha256(hash, bytes, len);
    sodium_bin2hex(digest->s, sizeof digest->s, hash, sizeof hash);
    free(bytes);
    return P2P_OK;
}

static bool
is_loaded(const p2p_text *digest)
{
    for (size_t i = 0; i < member_count; i++)
        if (strcmp(members[i].digest, digest->s) == 0)
            return true;
    return false;
}

static p2p_status
check_entry(const p2p_plugin *entry)
{
    if (entry != NULL && entry->abi != P2P_PLUGIN_ABI)
        return p2p_fail(P2P_ENOTSUP, "built for ABI version %u: expected %d; recompile it", entry->abi,
                        P2P_PLUGIN_ABI);
    if (entry == NULL || entry->load == NULL)
        return p2p_fail(P2P_EINVAL, "no entry point: expected P2P_PLUGIN(load, version) in its source");
    if (entry->version != NULL && (strlen(entry->version) > VERSION_MAX || !p2pi_text_is_printable(entry->version)))
        return p2p_fail(P2P_EINVAL, "version: expected at most %d printable characters, or NULL", VERSION_MAX);
    return P2P_OK;
}

static size_t
size_of(p2p_family family)
{
    size_t count = 0;

    while (p2p_family_entry(family, count) != NULL)
        count++;
    return count;
}

static p2p_status
add_member(p2p_family family, const char *name, const char *version, const p2p_text *digest)
{
    if (member_count == MEMBERS_MAX)
        return p2p_fail(P2P_ENOSPC, "the plug-ins have more than %d members", MEMBERS_MAX);
    members[member_count] = (plugin_entry){ .family = family, .name = name, .version = version };
    memcpy(members[member_count++].digest, digest->s, sizeof members->digest);
    return P2P_OK;
}

static p2p_status
register_members(const p2p_plugin *entry, const p2p_text *digest)
{
    const size_t known = member_count;
    size_t first[FAMILIES];

    for (size_t f = 0; f < FAMILIES; f++)
        first[f] = size_of(families[f]);
    P2P_TRY(entry->load());
    for (size_t f = 0; f < FAMILIES; f++)
        for (size_t i = first[f]; i < size_of(families[f]); i++)
            P2P_TRY(add_member(families[f], p2p_family_entry(families[f], i)->name, entry->version, digest));
    if (member_count == known)
        return p2p_fail(P2P_EINVAL, "nothing is registered: expected a method, a compressor or an aggregator, and "
                                    "the same shared libp2popt as in the application");
    return P2P_OK;
}

/* dlopen would search the folders of the system for a name without a slash. */
static p2p_status
load(const char *path, const p2p_text *digest)
{
    char name[4100];
    const p2p_plugin *entry;
    void *library;
    p2p_status st;

    snprintf(name, sizeof name, "%s%s", strchr(path, '/') != NULL ? "" : "./", path);
    if ((library = dlopen(name, RTLD_NOW | RTLD_LOCAL)) == NULL)
        return p2p_fail(P2P_EIO, "expected a shared object for this machine and this library: %s", dlerror());
    entry = dlsym(library, "p2p_plugin_entry");
    st = check_entry(entry);
    if (st == P2P_OK)
        return register_members(entry, digest);
    dlclose(library);
    return st;
}

p2p_status
p2p_plugin_load(const char *path, p2p_text *digest)
{
    p2p_text found;
    p2p_status st;

    if (path == NULL)
        return p2pi_fail_null(__func__);
    P2P_TRY(digest_of(path, &found));
    if (!is_loaded(&found)) {
        st = load(path, &found);
        if (st != P2P_OK)
            return p2pi_fail_context(st, "plug-in %s", path);
    }
    if (digest != NULL)
        *digest = found;
    return P2P_OK;
}

/* ---- the members in use */

static bool
is_in_name(char c)
{
    return isalnum((unsigned char)c) || c == '-' || c == '_';
}

/* An option key does not count as a use of the name. */
static bool
names(const char *spec, const char *name)
{
    const size_t length = strlen(name);

    for (const char *at = spec; length > 0 && (at = strstr(at, name)) != NULL; at++)
        if ((at == spec || !is_in_name(at[-1])) && !is_in_name(at[length]) && at[length] != '=')
            return true;
    return false;
}

/* The options of a method may name compressors. */
static bool
is_in_use(const plugin_entry *m, const p2pi_configuration *v)
{
    if (m->family == P2P_FAMILY_AGGREGATOR)
        return names(v->aggregator.s, m->name);
    return names(v->method.s, m->name) ||
           (m->family == P2P_FAMILY_COMPRESSOR && (names(v->compressor.s, m->name) || names(v->layer.s, m->name)));
}

static int
by_name(const void *a, const void *b)
{
    const plugin_entry *x = *(const plugin_entry *const *)a, *y = *(const plugin_entry *const *)b;

    return x->family != y->family ? (int)x->family - (int)y->family : strcmp(x->name, y->name);
}

/* The text does not depend on the order in which the plug-ins were loaded. */
void
p2pi_plugins_in_use(const p2pi_configuration *values, char *text, size_t cap)
{
    const plugin_entry *used[MEMBERS_MAX];
    size_t count = 0;

    for (size_t i = 0; i < member_count; i++)
        if (is_in_use(&members[i], values))
            used[count++] = &members[i];
    qsort(used, count, sizeof *used, by_name);
    text[0] = '\0';
    for (size_t i = 0; i < count; i++) {
        p2pi_text_append(text, cap, "%s%s ", i > 0 ? ", " : "", used[i]->name);
        if (used[i]->version != NULL)
            p2pi_text_append(text, cap, "version %s", used[i]->version);
        else
            p2pi_text_append(text, cap, "sha256:%.16s", used[i]->digest);
    }
}

bool
p2pi_uses_custom_method(const p2pi_configuration *values)
{
    return !p2pi_method_is_built_in(p2pi_method_row(&values->method));
}
