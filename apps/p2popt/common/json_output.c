/* With --json, a command prints exactly one JSON value, however it ends. */
#include "common/json_output.h"

#include "common/option_names.h"

#include <stdlib.h>
#include <unistd.h>

static bool pending, lost;
static char error[2048];

static void
keep_promise(void)
{
    if (!pending)
        return;
    json_note_error("the command ended without a result");
    json_print(json_pack("{s:s}", "end", "failed"), JSON_INDENT(2));
}

void
json_promise(bool promised)
{
    if (promised && !pending)
        atexit(keep_promise);
    pending = promised;
}

void
json_note_error(const char *message)
{
    if (error[0] == '\0')
        snprintf(error, sizeof error, "%s", message);
}

void
json_print(json_t *result, size_t flags)
{
    if ((lost = result == NULL))
        return;
    if (error[0] != '\0')
        json_object_set_new(result, "error", json_text(with_options(error).s));
    json_dumpf(result, stdout, flags);
    putchar('\n');
    json_decref(result);
    pending = false;
}

bool
json_print_stopped(void)
{
    static const char object[] = "{\"end\": \"stopped\", \"rounds\": 0, \"verdict\": {\"success\": false, "
                                 "\"outcome\": \"not converged\", \"reason\": \"stopped\"}}\n";

    return !pending || write(STDOUT_FILENO, object, sizeof object - 1) > 0;
}

bool
json_is_lost(void)
{
    return lost;
}
