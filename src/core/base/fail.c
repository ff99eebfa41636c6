/* Status strings and the thread-local message of the last error. */
#include "core/base/fail.h"

#include "core/base/decimal.h"
#include "core/base/text.h"

#include <stdarg.h>
#include <string.h>

enum { MESSAGE_MAX = 1024 };

static thread_local char message[MESSAGE_MAX];
static thread_local bool stale; /* the message is older than the last callback */

const char *
p2p_status_text(p2p_status status)
{
    switch (status) {
#define P2P_STATUS_CASE(name, number, text)                                                                          \
    case name:                                                                                                       \
        return text;
        P2P_STATUS_MAP(P2P_STATUS_CASE)
#undef P2P_STATUS_CASE
    }
    return "unknown status";
}

const char *
p2p_last_error(void)
{
    return message;
}

/* Values in a message come from files and peers. The message must stay one line without control characters. */
static void
keep(const char line[MESSAGE_MAX])
{
    memcpy(message, line, strlen(line) + 1);
    p2pi_text_make_printable(message);
    stale = false;
}

p2p_status
p2p_fail(p2p_status status, const char *format, ...)
{
    char line[MESSAGE_MAX];
    va_list args;

    va_start(args, format);
    p2pi_vprint(line, sizeof line, format, args);
    va_end(args);
    keep(line);
    return status;
}

p2p_status
p2pi_fail_context(p2p_status status, const char *format, ...)
{
    char line[MESSAGE_MAX];
    va_list args;

    va_start(args, format);
    p2pi_vprint(line, sizeof line, format, args);
    va_end(args);
    p2pi_text_append(line, sizeof line, ": %s", message);
    keep(line);
    return status;
}

p2p_status
p2pi_fail_memory(const char *what, size_t bytes)
{
    return p2p_fail(P2P_ENOMEM, "%s: no memory for %zu bytes", what, bytes);
}

void
p2pi_callback_begin(void)
{
    stale = true;
}

p2p_status
p2pi_callback_end(p2p_status status)
{
    if (status > P2P_OK || status < P2P_ENONFINITE) /* neighbours would take such a code for a corrupt message */
        return p2p_fail(P2P_EUSER, "returned %d: expected P2P_OK or the result of p2p_fail", (int)status);
    if (status == P2P_OK || !stale)
        return status;
    return p2p_fail(status, "returned %d (%s) without calling p2p_fail", (int)status, p2p_status_text(status));
}
