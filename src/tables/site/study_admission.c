#include "tables/site/study_admission.h"

#include "core/node/common/node_state.h"
#include "core/swarm/node_config.h"
#include "tables/privacy/disclosure.h"

#include <p2popt/unstable/swarm_details.h>
#include <sodium.h>

static const char *const *
name_sites(const p2p_swarm *swarm, p2pi_arena *arena)
{
    const char **names = p2pi_arena_array(arena, p2p_swarm_size(swarm), sizeof *names);

    for (size_t rank = 0; names != NULL && rank < p2p_swarm_size(swarm); rank++)
        if ((names[rank] = p2p_swarm_node_name(swarm, rank)) == NULL)
            names[rank] = p2pi_arena_text(arena, p2p_swarm_label(swarm, rank).s);
    return p2pi_arena_status(arena) == P2P_OK ? names : NULL;
}

/* ---- the pin */

static void
add_text(crypto_generichash_state *hash, const char *text)
{
    if (text != NULL)
        crypto_generichash_update(hash, (const uint8_t *)text, strlen(text) + 1);
}

/* This site's own public key is omitted, so that it still finds its pin after replacing the key. */
static void
name_pin(p2pi_table_pin *pin, const p2p_swarm *swarm, size_t own_rank)
{
    crypto_generichash_state hash;

    crypto_generichash_init(&hash, NULL, 0, sizeof pin->name);
    add_text(&hash, p2p_swarm_study(swarm));
    for (size_t rank = 0; rank < p2p_swarm_size(swarm); rank++) {
        add_text(&hash, rank == own_rank ? "this site" : "another site");
        if (rank != own_rank)
            add_text(&hash, p2p_swarm_public_key(swarm, rank));
    }
    crypto_generichash_final(&hash, pin->name, sizeof pin->name);
}

/* The digest covers every aspect of the data on which a sum depends. The disclosure record determines the noise. */
static void
digest_table(uint8_t out[P2PI_RECORD_DIGEST], const p2pi_study_site *site, const p2pi_table_record *record)
{
    const uint64_t counts[] = { site->outside, site->incomplete };
    crypto_generichash_state hash;

    crypto_generichash_init(&hash, NULL, 0, P2PI_RECORD_DIGEST);
    crypto_generichash_update(&hash, (const uint8_t *)record->marks.digest, sizeof record->marks.digest);
    crypto_generichash_update(&hash, (const uint8_t *)counts, sizeof counts);
    crypto_generichash_update(&hash, (const uint8_t *)site->values,
                              site->rows * site->study->column_count * sizeof *site->values);
    for (const p2pi_level_names *c = site->levels; c < site->levels + site->study->column_count; c++)
        for (size_t k = 0; k < c->count; k++)
            add_text(&hash, c->names[k]);
    crypto_generichash_final(&hash, out, P2PI_RECORD_DIGEST);
}

/* ---- start-up */

static p2p_status
blame(p2pi_study_admission *self, p2pi_cause cause, p2p_status status)
{
    if (status == P2P_EREFUSED || status == P2P_EINVAL)
        self->excuse.cause = cause;
    return status;
}

/* The study declares the names of its columns, so the other sites know them. */
static p2p_status
blame_column(p2pi_study_admission *self, p2pi_cause cause, p2p_status status)
{
    if (self->guesses.culprit[0] != '\0') {
        self->excuse.cause = cause;
        memcpy(self->excuse.column, self->guesses.culprit, sizeof self->excuse.column);
    }
    return status;
}

static p2p_status
check_findings(const p2pi_disclosure_risks *findings, const p2p_node_config *config)
{
    if (findings->count == 0 || p2pi_table_of(config).accept_findings)
        return P2P_OK;
    for (size_t i = 0; i < findings->count && config->on_log != NULL; i++)
        config->on_log(config->user, P2P_LOG_WARNING, config->rank, findings->lines[i].s);
    return p2p_fail(P2P_EINVAL,
                    "node %zu: the study has %zu disclosure risk%s for the rows of this site: read the dry run, and "
                    "accept with `accept_findings`; see p2popt-privacy(7)",
                    config->rank, findings->count, p2pi_plural(findings->count));
}

/* Even a study's row counts reveal information, so the study is recorded before anything leaves the site. */
static p2p_status
admit(p2pi_study_admission *self, const p2p_node_config *config, const p2pi_site *site)
{
    p2p_status st;

    name_pin(&self->pin, config->swarm, config->rank);
    digest_table(self->pin.digest, site->study, self->record);
    st = p2pi_table_pin_check(&self->pin);
    if (st != P2P_OK)
        return blame(self, P2PI_CAUSE_CHANGED_TABLE, st);
    p2pi_consent_find(&self->consent, site);
    st = p2pi_site_limits_admit(site);
    if (st == P2P_OK)
        st = check_findings(&self->findings, config);
    if (st != P2P_OK && self->findings.rare_column != NULL) {
        p2pi_guess_blame(&self->guesses, p2pi_span_of(self->findings.rare_column));
        return blame_column(self, P2PI_CAUSE_RARE_LEVEL, st);
    }
    if (st == P2P_OK)
        st = p2pi_consent_check(&self->consent, config);
    if (st != P2P_OK)
        return blame(self, P2PI_CAUSE_CONSENT, st);
    if (p2pi_table_of(config).sent_log != NULL)
        P2P_TRY(p2pi_disclosure_open_log(&self->sent, site, p2pi_table_of(config).sent_log));
    self->table =
        (p2pi_protected_table){ self->record, p2pi_table_of(config).accept_findings ? self->findings.covers : NULL };
    if (!site->study->study->is_exact)
        self->filter = p2pi_disclosure_noise_filter(&self->table);
    return p2pi_table_record_add(self->record, self->setup.text);
}

p2p_status
p2pi_study_admission_open(p2pi_study_admission *self, const p2p_node_config *config,
                          void (*warn)(void *user, const char *line), void *user)
{
    p2pi_site_limits limits;

    P2P_TRY(p2pi_arena_new(&self->arena));
    P2P_TRY(p2pi_site_limits_read(&limits, config, true));
    self->setup = (p2pi_study_setup){ .origin = "study",
                                      .text = p2p_swarm_study(config->swarm),
                                      .data = p2p_swarm_get(config->swarm, "data"),
                                      .sites = p2p_swarm_size(config->swarm),
                                      .rank = config->rank,
                                      .names = name_sites(config->swarm, self->arena),
                                      .filter = &self->filter,
                                      .warn = warn,
                                      .user = user,
                                      .guesses = &self->guesses };
    if (self->setup.names == NULL)
        return P2P_ENOMEM;
    const p2p_status st = p2pi_study_new(&self->unused, &self->setup);

    if (st != P2P_OK)
        return blame_column(self, P2PI_CAUSE_COLUMN, st);
    p2pi_site_report_reading(config, &self->guesses);
    P2P_TRY(p2pi_table_record_open(&self->record, self->setup.data, limits.sums));
    return admit(self, config,
                 &(p2pi_site){ .swarm = config->swarm,
                               .rank = config->rank,
                               .limits = &limits,
                               .study = self->unused->site,
                               .record = self->record,
                               .findings = &self->findings });
}

void
p2pi_study_admission_clear(p2pi_study_admission *self)
{
    p2p_study_destroy(&self->unused);
    p2pi_disclosure_risks_clear(&self->findings);
    p2pi_sent_log_close(&self->sent);
    p2pi_table_record_destroy(&self->record);
    p2pi_arena_destroy(&self->arena);
}

/* ---- runs */

/* A run changes its rows when it pools the levels, so each further run reads the file again. */
static p2p_status
read_again(p2pi_study_admission *self)
{
    uint8_t digest[P2PI_RECORD_DIGEST];

    P2P_TRY(p2pi_study_new(&self->unused, &self->setup));
    digest_table(digest, self->unused->site, self->record);
    if (memcmp(digest, self->pin.digest, sizeof digest) == 0)
        return P2P_OK;
    p2p_study_destroy(&self->unused);
    return p2p_fail(P2P_EREFUSED, "%s has changed during the study: restore it, and start the node again",
                    self->setup.data);
}

p2p_status
p2pi_study_admission_begin(p2pi_study_admission *self, p2p_study **out)
{
    if (self->unused == NULL)
        P2P_TRY(read_again(self));
    P2P_TRY(p2pi_table_pin_set(&self->pin));
    *out = self->unused;
    self->unused = NULL;
    return P2P_OK;
}
