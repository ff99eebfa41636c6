/*
 * site_sums TABLE SECRET SUMS: one site of a study, without the masks. An attacker that holds all other seats sees this.
 * Each line of the input gets one line of the output. It is "refused MESSAGE", or "ok" with the numbers of the share.
 *
 *     study FILE      a finding counts as a refusal
 *     accept FILE     the operator accepts the findings
 *     share MODEL X...
 *     variances MODEL X... INVERSE...
 */
#include "core/base/file.h"
#include "core/base/text.h"
#include "tables/disclosure/disclosure_control.h"

#include <stdio.h>
#include <stdlib.h>

enum { NUMBERS_MAX = 4096 };

static struct {
    const char *table;
    int secret;
    size_t sums;
    p2pi_study *study;
    p2pi_study_site *site;
    p2pi_table_record *record;
    p2pi_disclosure_risks findings;
    bool accepts;
} self;

static double in[NUMBERS_MAX], out[NUMBERS_MAX];

static void
forget(void)
{
    p2pi_disclosure_risks_clear(&self.findings);
    p2pi_table_record_destroy(&self.record);
    p2pi_study_site_destroy(&self.site);
    p2pi_study_destroy(&self.study);
}

/* The reason has as many findings as fit. */
static p2p_status
examine(void)
{
    char reason[900] = "";
    const p2p_status st =
        p2pi_disclosure_examine(&self.findings, self.site, self.record, (p2pi_minimum){ P2PI_SITE_ROWS_MIN, false },
                                (p2pi_minimum){ P2PI_LEVEL_ROWS_MIN, false });

    if (st != P2P_OK || self.findings.count == 0 || (self.accepts && self.findings.refusal.status == P2P_OK))
        return st;
    for (size_t i = 0; i < self.findings.count; i++)
        p2pi_text_append(reason, sizeof reason, "%s; ", self.findings.lines[i].s);
    return p2p_fail(P2P_EREFUSED, "%s", reason);
}

static p2p_status
admit(const char *path)
{
    uint8_t *text = NULL;
    size_t len;
    p2p_status st;

    forget();
    if ((st = p2pi_file_read(path, P2PI_STUDY_BYTES, &text, &len)) == P2P_OK &&
        (st = p2pi_study_parse(&self.study, path, (char *)text)) == P2P_OK &&
        (st = p2pi_study_site_new(&self.site, self.study, self.table, "victim", NULL)) == P2P_OK &&
        (st = p2pi_table_record_open(&self.record, self.table, self.sums)) == P2P_OK && (st = examine()) == P2P_OK &&
        (st = p2pi_table_record_add(self.record, (char *)text)) == P2P_OK)
        memset(self.record->secret, self.secret, sizeof self.record->secret);
    free(text);
    return st;
}

static p2p_status
sum(const p2pi_design *d, const double *x, const double *inverse)
{
    p2pi_protected_table table = { self.record, self.accepts ? self.findings.covers : NULL };
    const p2pi_disclosure_filter filter = p2pi_disclosure_noise_filter(&table);
    double *work;

    if (!self.study->is_exact)
        return inverse != NULL ? filter.variances(filter.user, d, x, inverse, out)
                               : filter.share(filter.user, d, x, out);
    if ((work = calloc(p2pi_design_work(d), sizeof *work)) == NULL)
        return P2P_ENOMEM;
    if (inverse != NULL)
        p2pi_design_variances(d, x, inverse, work, out);
    else
        p2pi_design_share(d, x, work, out);
    free(work);
    return P2P_OK;
}

static p2p_status
answer(const char *command, char *rest, size_t *count)
{
    const p2pi_design *d;

    if (strcmp(command, "study") == 0 || strcmp(command, "accept") == 0) {
        self.accepts = strcmp(command, "accept") == 0;
        return admit(rest);
    }
    for (size_t i = 0; *rest != '\0' && i < NUMBERS_MAX; i++)
        in[i] = strtod(rest, &rest);
    d = &self.site->designs[(size_t)in[0]];
    *count = strcmp(command, "share") == 0 ? p2pi_share_count(d->terms) : d->terms;
    return sum(d, in + 1, strcmp(command, "share") == 0 ? NULL : in + 1 + d->terms);
}

int
main(int argc, char **argv)
{
    char *line = NULL, *rest;
    size_t cap = 0;

    if (argc != 4)
        return 2;
    self.table = argv[1];
    self.secret = (int)strtol(argv[2], NULL, 10);
    self.sums = strtoul(argv[3], NULL, 10);
    while (getline(&line, &cap, stdin) > 0 && (rest = strchr(line, ' ')) != NULL) {
        size_t count = 0;

        *rest++ = '\0';
        rest[strcspn(rest, "\n")] = '\0';
        if (answer(line, rest, &count) != P2P_OK)
            printf("refused %s", p2p_last_error());
        else
            for (size_t i = 0; i <= count; i++)
                printf(i == 0 ? "ok" : " %.17g", out[i > 0 ? i - 1 : 0]);
        putchar('\n');
        fflush(stdout);
    }
    free(line);
    forget();
    return 0;
}
