/* The names that fields of the JSON output had in release 0.10, which users may still have in scripts and claims. */
#include "common/former_fields.h"

#include <string.h>

static const struct {
    const char *former, *present;
} fields[] = { { "value", "objective" }, { "validation_value", "validation_loss" }, { "residual", "optimality" } };

p2p_status
refuse_former_field(const char *name)
{
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
        if (strcmp(name, fields[i].former) == 0)
            return p2p_fail(P2P_EPARSE, "field \"%s\": replaced by %s", name, fields[i].present);
    return P2P_OK;
}
