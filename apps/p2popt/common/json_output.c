/* With --json, a command prints exactly one JSON value, however it ends. */
#include "common/json_output.h"

#include "common/option_names.h"

#include <stdlib.h>
#include <string.h>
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
json_print_stopped(bool succeeds)
{
    static const char success[] = "{\"end\": \"stopped\", \"rounds\": 0, \"verdict\": {\"success\": true, "
                                  "\"outcome\": \"unchecked\", \"reason\": \"none\"}}\n";
    static const char failure[] = "{\"end\": \"stopped\", \"rounds\": 0, \"verdict\": {\"success\": false, "
                                  "\"outcome\": \"not converged\", \"reason\": \"stopped\"}}\n";
    const char *object = succeeds ? success : failure;

    return !pending || write(STDOUT_FILENO, object, strlen(object)) > 0;
}

bool
json_is_lost(void)
{
    return lost;
}
