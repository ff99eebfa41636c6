/* Loads a study definition and normalises its text, so that sites can compare it. */
#include "core/base/fail.h"
#include "core/base/file.h"
#include "core/base/text.h"
#include "tables/study/study_plan.h"

#include <stdlib.h>

/* An operator agrees to the text on a terminal, so no character may hide a part of it. */
static p2p_status
check_lines(const char *origin, char *text)
{
    size_t number = 1;

    for (char *line = text, *end; (end = strchr(line, '\n')) != NULL; line = end + 1, number++) {
        *end = '\0';
        if (!p2pi_text_is_plain_utf8(line))
            return p2p_fail(P2P_EPARSE, "%s:%zu: expected printable UTF-8, without tabs", origin, number);
        *end = '\n';
    }
    return P2P_OK;
}

static p2p_status
copy_text(char **out, const char *origin, const char *text)
{
    static const char byte_order_mark[] = "\xef\xbb\xbf";
    char *end = *out = malloc(strlen(text) + 2);
    p2pi_study *study;
    p2p_status st;

    if (end == NULL)
        return p2pi_fail_memory(origin, strlen(text) + 2);
    for (text += strncmp(text, byte_order_mark, 3) == 0 ? 3 : 0; *text != '\0'; text++)
        if (text[0] != '\r' || text[1] != '\n')
            *end++ = *text;
    while (end > *out && (end[-1] == '\n' || end[-1] == ' '))
        end--;
    memcpy(end, "\n", 2);
    st = check_lines(origin, *out);
    if (st == P2P_OK)
        st = p2pi_study_parse(&study, origin, *out);
    if (st == P2P_OK) {
        p2pi_study_destroy(&study);
        return P2P_OK;
    }
    free(*out);
    *out = NULL;
    return st;
}

p2p_status
p2pi_study_source(char **out, const char *origin, const char *text)
{
    uint8_t *bytes = NULL;
    size_t len;
    p2p_status st;

    *out = NULL;
    if (text != NULL)
        return copy_text(out, origin, text);
    P2P_TRY(p2pi_file_read(origin, P2PI_STUDY_BYTES, &bytes, &len));
    st = memchr(bytes, '\0', len) == NULL ? copy_text(out, origin, (const char *)bytes)
                                          : p2p_fail(P2P_EPARSE, "%s: expected a study as UTF-8 text", origin);
    free(bytes);
    return st;
}
