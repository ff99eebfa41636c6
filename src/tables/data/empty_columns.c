/* Handles columns that are entirely empty at a site (empty_columns.h). */
#include "tables/data/empty_columns.h"

#include "tables/data/table/column_verdict.h"
#include "tables/data/table/markers.h"

#include <sys/stat.h>

/* Records column i as the cause of the failure if it has a real name, and returns its title for the message. */
static p2pi_title
blame(p2pi_survey *survey, size_t i)
{
    const p2pi_grid *grid = &survey->table.grid;

    if (grid->names != NULL && !grid->names_are_cells)
        p2pi_guess_blame(&survey->guesses, p2pi_span_of(grid->names[survey->table.roles.used[i]]));
    return p2pi_survey_title(survey, i);
}

static p2p_status
check_empty_columns(p2pi_survey *survey, p2p_missing missing)
{
    if (survey->rows == 0)
        return p2p_fail(P2P_EREFUSED, "column %s has no values at this site: expected labels", blame(survey, 0).s);
    for (size_t i = 1; i < survey->table.roles.count && missing != P2P_MISSING_MEAN; i++)
        if (p2pi_column_verdict(survey, i) == P2PI_COLUMN_EMPTY)
            return p2p_fail(P2P_EREFUSED,
                            "column %s has no values at this site: give all sites the data option skip=COLUMN, or "
                            "missing=mean instead of missing=%s",
                            blame(survey, i).s, missing == P2P_MISSING_DROP ? "drop" : "error");
    return P2P_OK;
}

/* Reads the file again and returns an error if a required column is empty. A pipe is skipped, because it can be read
 * only once. */
p2p_status
p2pi_empty_column_refuse(const char *path, p2pi_table_owner *owner)
{
    p2pi_survey survey = { .rows = 0 };
    p2pi_origin origin;
    struct stat file;
    p2p_status st = P2P_OK;

    if (p2pi_origin_find(&origin, path) != P2P_OK || origin.format->open == NULL ||
        stat(origin.input.path, &file) != 0 || !S_ISREG(file.st_mode))
        return P2P_OK;
    origin.input.columns = owner->columns;
    if (p2pi_origin_open(&origin) == P2P_OK) {
        p2pi_markers_resolve(&origin, "", NULL, &survey.guesses);
        if (p2pi_survey_open(&survey, &origin, "") == P2P_OK)
            st = check_empty_columns(&survey, survey.table.missing);
    }
    if (st != P2P_OK)
        memcpy(owner->culprit, survey.guesses.culprit, sizeof owner->culprit);
    p2pi_survey_close(&survey);
    p2pi_origin_close(&origin);
    return st;
}
