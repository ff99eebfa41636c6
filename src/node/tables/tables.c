#include "base/fail.h"
#include "data/dataset.h"
#include "node/tables/rows_digest.h"
#include "node/tables/tables_state.h"
#include "problem/built_in.h"

#include <p2popt/unstable/statistics.h>
#include <stdlib.h>

/* Sites that do not pool their columns must have the same names in the same order. Cells are not sent. */
static p2p_status
find_marks(p2pi_tables *self)
{
    const p2p_data *data = self->loaded.problem->data;
    p2pi_data_marks *marks = &self->loaded.marks;

    marks->digest = self->loaded.data != NULL ? self->loaded.data->whole->digest : 0;
    if (data == NULL || !data->own || data->schema.label.name == NULL || data->whole->read.names_are_cells)
        return P2P_OK;
    marks->column_count = data->schema.column_count + 1;
    if ((marks->columns = p2pi_arena_array(self->node->arena, marks->column_count, sizeof *marks->columns)) == NULL)
        return P2P_ENOMEM;
    marks->columns[0] = data->schema.label.name;
    for (size_t i = 1; i < marks->column_count; i++)
        marks->columns[i] = data->schema.columns[i - 1].name;
    return P2P_OK;
}

static p2p_status
begin_pooling(p2pi_tables *self, const p2p_identity *identity)
{
    self->loaded.longest = P2PI_COLUMN_STATISTICS_BYTES;
    return p2pi_column_statistics_new(&self->column_statistics, self->node, self->outbox, identity);
}

p2p_status
p2pi_tables_new(p2pi_tables **out, const p2pi_node_state *node, p2pi_outbox *outbox, const p2p_node_config *config,
                p2pi_tables_setup setup)
{
    p2pi_tables *self = *out = p2pi_arena_take(node->arena, sizeof *self);
    p2p_status st;

    if (self == NULL)
        return P2P_ENOMEM;
    *self = (p2pi_tables){
        .node = node, .outbox = outbox, .setup = setup, .loaded = { .validation = config->validation }
    };
    if (node->swarm->study != NULL)
        return p2p_fail(P2P_EINVAL, "the swarm has a study: expected p2p_study_node_new, or a site of the tool");
    if ((st = p2pi_loading_begin(self, config)) != P2P_OK)
        return st;
    return self->loaded.problem != NULL ? find_marks(self) : begin_pooling(self, config->identity);
}

void
p2pi_tables_free(p2pi_tables *self)
{
    if (self == NULL)
        return;
    p2pi_sent_log_close(&self->site.sent);
    p2p_problem_destroy(&self->own_problem);
    p2pi_column_statistics_free(self->column_statistics);
    p2pi_scan_destroy(&self->scan);
    p2p_data_destroy(&self->loaded.data);
}

const p2pi_loaded *
p2pi_tables_loaded(const p2pi_tables *self)
{
    return &self->loaded;
}

p2pi_change
p2pi_tables_take(p2pi_tables *self, const p2pi_node_message *message)
{
    if (self->column_statistics == NULL)
        return P2PI_NO_CHANGE;
    return p2pi_column_statistics_take(self->column_statistics, message);
}

/* ---- checkpoints */

static const char columns_name[] = "sums of the columns";

p2p_status
p2pi_tables_resume(p2pi_tables *self, const p2pi_checkpoints *checkpoints)
{
    const size_t len = p2pi_checkpoints_extract(checkpoints, columns_name, NULL, 0);
    uint8_t *bytes;
    p2p_status st;

    if (self->column_statistics == NULL || len == 0)
        return P2P_OK;
    if ((bytes = calloc(len, 1)) == NULL)
        return p2pi_fail_memory("checkpoint", len);
    p2pi_checkpoints_extract(checkpoints, columns_name, bytes, len);
    st = p2pi_column_statistics_resume(self->column_statistics, bytes, len);
    free(bytes);
    return st;
}

p2p_status
p2pi_tables_bind(p2pi_tables *self, p2pi_checkpoints *checkpoints)
{
    if (checkpoints == NULL || (!self->has_digest && self->loaded.problem->data == NULL))
        return P2P_OK;
    if (!self->has_digest)
        self->digest = p2pi_rows_digest_of(self->loaded.problem->data);
    self->has_digest = 1;
    return p2pi_checkpoints_bind(checkpoints, &self->digest);
}

void
p2pi_tables_list(p2pi_tables *self, p2pi_checkpoints *checkpoints, uint32_t round)
{
    void *bytes = NULL;
    size_t len;

    if (self->column_statistics == NULL)
        return;
    if (round == 0)
        bytes = p2pi_column_statistics_memory(self->column_statistics, &len);
    else
        len = p2pi_checkpoints_measure(checkpoints, round, columns_name);
    p2pi_checkpoints_add(checkpoints, columns_name, bytes, len);
}

void
p2pi_tables_check_fit(const p2pi_tables *self, p2p_view x, const p2p_verdict *verdict)
{
    const double residual = verdict->measure == P2P_MEASURE_RESIDUAL ? verdict->tolerance : 0;
    const char *warning = p2p_problem_fit_warning(self->loaded.problem, x, residual);

    if (warning != NULL)
        p2pi_node_log(self->node, 1, "%s", warning);
}
