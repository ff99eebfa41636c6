/* One line of a summary: a label, and a value that starts in a fixed column. */
#include "common/summary_field.h"

#include "common/json_number.h"

#include <stdarg.h>
#include <stdio.h>

enum { VALUE_COLUMN = 16 };

static thread_local bool is_capturing;
static thread_local json_t *captured;

void
summary_field(const char *label, const char *format, ...)
{
    char text[8192];
    va_list args;

    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    if (is_capturing)
        json_array_append_new(json_object_get(captured, "fields"), json_pack("[s, o]", label, json_text(text)));
    else
        terminal_field(stdout, VALUE_COLUMN, label, "%s", text);
}

void
summary_status_field(const char *word, terminal_style style, const char *rest)
{
    static const char *const tones[] = { [STYLE_PLAIN] = "plain", [STYLE_GOOD] = "good", [STYLE_ERROR] = "bad" };

    if (!is_capturing) {
        summary_field("Status", "%s%s%s%s", terminal_colour(stdout, style), word,
                      terminal_colour(stdout, STYLE_PLAIN), rest);
        return;
    }
    json_object_set_new(captured, "status", json_string(word));
    json_object_set_new(captured, "tone", json_string(tones[style]));
    summary_field("Status", "%s%s", word, rest);
}

void
summary_capture_begin(void)
{
    is_capturing = true;
    captured = json_pack("{s:[]}", "fields");
}

json_t *
summary_capture_end(void)
{
    is_capturing = false;
    return captured;
}
