/* Reads and writes JSON files in the C locale (model_json.h). jansson converts numbers in the thread's locale, and
 * fails if that locale has a multi-byte decimal separator. */
#include "tables/model/model_json.h"

#include "core/base/file.h"

#include <locale.h>
#include <stdlib.h>
#include <string.h>

/* Returns the previous locale of the thread, or 0 without memory. */
static locale_t
enter_c_locale(void)
{
    const locale_t plain = newlocale(LC_ALL_MASK, "C", (locale_t)0);

    return plain != (locale_t)0 ? uselocale(plain) : plain;
}

static void
leave_c_locale(locale_t before)
{
    freelocale(uselocale(before));
}

enum { FILE_MAX = 1 << 30 }; /* bytes */

static p2p_status
load(json_t **out, const uint8_t *bytes, size_t len, const char *path)
{
    const locale_t before = enter_c_locale();
    const size_t mark =
        len >= 3 && memcmp(bytes, "\xEF\xBB\xBF", 3) == 0 ? 3 : 0; /* RFC 8259 lets a parser skip it */
    json_error_t error;

    if (before == (locale_t)0)
        return p2p_fail(P2P_ENOMEM, "%s: no memory", path);
    *out = json_loadb((const char *)bytes + mark, len - mark, JSON_REJECT_DUPLICATES, &error);
    leave_c_locale(before);
    if (*out == NULL)
        return p2p_fail(P2P_EPARSE, "%s:%d: %s; expected a model.json written by p2popt", path, error.line,
                        error.text);
    return P2P_OK;
}

p2p_status
p2pi_json_read(json_t **out, const char *path)
{
    uint8_t *bytes;
    size_t len;
    p2p_status st = p2pi_file_read(path, FILE_MAX, &bytes, &len);

    if (st == P2P_OK)
        st = load(out, bytes, len, path);
    free(bytes);
    return st;
}

/* Returns false without memory. An error of the stream stays in the stream. */
static bool
dump(const json_t *document, FILE *stream)
{
    const locale_t before = enter_c_locale();
    int failed;

    if (before == (locale_t)0)
        return false;
    failed = json_dumpf(document, stream, JSON_INDENT(2));
    leave_c_locale(before);
    fputc('\n', stream);
    return !failed || ferror(stream);
}

p2p_status
p2pi_json_save(const json_t *document, p2p_save *save, const char *path)
{
    FILE *stream;

    P2P_TRY(p2p_save_open(save, path, P2P_FILE_PLAIN, &stream));
    return dump(document, stream) ? P2P_OK : p2p_fail(P2P_ENOMEM, "%s: no memory", path);
}
