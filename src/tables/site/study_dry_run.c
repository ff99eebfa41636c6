/* Runs all sites of a study in one process, with exact sums. */
#include "core/base/fail.h"
#include "core/base/host.h"
#include "core/base/text.h"
#include "tables/data/origin.h"
#include "tables/disclosure/disclosure_control.h"
#include "tables/study/study_run.h"

#include <stdlib.h>

typedef struct {
    size_t count;
    p2p_study **sites;
    p2pi_arena *arena;
    char *text;
    void (*warn)(const char *line);
} dry_run;

typedef struct {
    const dry_run *all;
    const char *name;
} site_operator;

static void
warn_operator(void *user, const char *line)
{
    const site_operator *self = user;
    char text[1024] = "";

    p2pi_text_append(text, sizeof text, "%s: %s", self->name, line);
    if (self->all->warn != NULL)
        self->all->warn(text);
}

/* A site has the name of its file. */
static p2p_status
name_sites(const dry_run *self, const char *const *tables, const char **names)
{
    for (size_t rank = 0; rank < self->count; rank++) {
        p2pi_origin origin;

        if (tables[rank] == NULL)
            return p2pi_fail_null("tables");
        P2P_TRY(p2pi_origin_find(&origin, tables[rank]));
        if (p2pi_level_index(names, rank, origin.input.path) != P2PI_NO_INDEX)
            return p2p_fail(P2P_EINVAL, "%s is given twice: expected one data set for each site", origin.input.path);
        if ((names[rank] = p2pi_arena_text(self->arena, origin.input.path)) == NULL)
            return P2P_ENOMEM;
    }
    return P2P_OK;
}

static p2p_status
open_sites(dry_run *self, const char *origin, const char *const *tables)
{
    const char **names = p2pi_arena_array(self->arena, self->count, sizeof *names);
    site_operator *operators = p2pi_arena_array(self->arena, self->count, sizeof *operators);

    if (names == NULL || operators == NULL ||
        (self->sites = p2pi_arena_array(self->arena, self->count, sizeof(p2p_study *))) == NULL)
        return P2P_ENOMEM;
    P2P_TRY(name_sites(self, tables, names));
    for (size_t rank = 0; rank < self->count; rank++) {
        operators[rank] = (site_operator){ self, names[rank] };
        P2P_TRY(p2pi_study_new(&self->sites[rank], &(p2pi_study_setup){ .origin = origin,
                                                                        .text = self->text,
                                                                        .data = tables[rank],
                                                                        .sites = self->count,
                                                                        .rank = rank,
                                                                        .names = names,
                                                                        .warn = warn_operator,
                                                                        .user = &operators[rank] }));
    }
    return P2P_OK;
}

static p2p_status
list_findings(const p2p_study *site)
{
    p2pi_disclosure_risks findings;
    const p2p_status st =
        p2pi_disclosure_examine(&findings, site->site, NULL, (p2pi_minimum){ P2PI_SITE_ROWS_MIN, false },
                                (p2pi_minimum){ P2PI_LEVEL_ROWS_MIN, false });

    for (size_t i = 0; i < findings.count && st == P2P_OK; i++) {
        char line[sizeof *findings.lines + 32] = "";

        p2pi_text_append(line, sizeof line, "%s: %s",
                         findings.refusal.status == P2P_OK ? "disclosure risk" : "a site would refuse",
                         findings.lines[i].s);
        site->setup.warn(site->setup.user, line);
    }
    p2pi_disclosure_risks_clear(&findings);
    return st;
}

static p2p_status
add_shares(const dry_run *self, size_t count)
{
    double *sums = calloc(count, 2 * sizeof *sums), *share;
    p2p_status st = P2P_OK;

    if (sums == NULL)
        return p2pi_fail_memory("study", 2 * count * sizeof *sums);
    share = sums + count;
    for (size_t rank = 0; rank < self->count && st == P2P_OK; rank++) {
        memset(share, 0, count * sizeof *share);
        st = p2pi_study_fill(self->sites[rank], share);
        for (size_t i = 0; i < count; i++)
            sums[i] += share[i];
    }
    for (size_t rank = 0; rank < self->count && st == P2P_OK; rank++)
        st = p2pi_study_use(self->sites[rank], sums);
    free(sums);
    return st;
}

p2p_status
p2p_study_solve(p2p_study **out, const char *origin, const char *text, const char *const *tables, size_t count,
                void (*warn)(const char *line))
{
    dry_run self = { .count = count, .warn = warn };
    p2p_status st;

    if (out != NULL)
        *out = NULL;
    if (out == NULL || origin == NULL || tables == NULL || count == 0)
        return p2pi_fail_null(__func__);
    st = p2pi_arena_new(&self.arena);
    if (st == P2P_OK)
        st = p2pi_study_source(&self.text, origin, text);
    if (st == P2P_OK)
        st = open_sites(&self, origin, tables);
    for (size_t rank = 0; rank < count && st == P2P_OK && warn != NULL; rank++)
        st = list_findings(self.sites[rank]);
    while (st == P2P_OK && p2pi_study_count(self.sites[0]) > 0)
        st = add_shares(&self, p2pi_study_count(self.sites[0]));
    if (st == P2P_OK)
        *out = self.sites[0];
    for (size_t rank = st == P2P_OK; rank < count && self.sites != NULL; rank++)
        p2p_study_destroy(&self.sites[rank]);
    free(self.text);
    p2pi_arena_destroy(&self.arena);
    return st;
}
