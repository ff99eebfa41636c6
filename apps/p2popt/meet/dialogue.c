/* Non-blocking terminal prompts, so that a meeting can continue while the operator decides. */
#include "meet/dialogue.h"

#include <fcntl.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <termios.h>
#include <unistd.h>

static int terminal = -1;
static bool is_shown; /* the cursor stands after a question */

bool
dialogue_open(bool stdin_is_used)
{
    if (isatty(STDIN_FILENO))
        terminal = STDIN_FILENO;
    else if (stdin_is_used)
        terminal = open("/dev/tty", O_RDONLY | O_CLOEXEC);
    return terminal >= 0;
}

void
dialogue_interrupt(void)
{
    if (is_shown)
        fputc('\n', stderr);
    is_shown = false;
}

/* A terminal delivers whole lines. Another word than yes or no repeats the question. */
static p2p_status
read_answer(void)
{
    char line[256] = "";

    if (poll(&(struct pollfd){ .fd = terminal, .events = POLLIN }, 1, 0) <= 0)
        return P2P_EAGAIN;
    if (read(terminal, line, sizeof line - 1) <= 0) {
        dialogue_interrupt();
        return P2P_EREFUSED;
    }
    is_shown = false;
    line[strcspn(line, " \t\r\n")] = '\0';
    if (strcasecmp(line, "y") == 0 || strcasecmp(line, "yes") == 0)
        return P2P_OK;
    return strcasecmp(line, "n") == 0 || strcasecmp(line, "no") == 0 ? P2P_EREFUSED : P2P_EAGAIN;
}

p2p_status
dialogue_ask(bool again, const char *format, ...)
{
    va_list arguments;

    if (terminal < 0)
        return P2P_EREFUSED;
    if (!again) { /* what was typed before a question is no answer to it */
        dialogue_interrupt();
        tcflush(terminal, TCIFLUSH);
    }
    if (!is_shown) {
        va_start(arguments, format);
        vfprintf(stderr, format, arguments);
        va_end(arguments);
        fputs(" [y/n] ", stderr);
        fflush(stderr);
        is_shown = true;
    }
    return read_answer();
}
