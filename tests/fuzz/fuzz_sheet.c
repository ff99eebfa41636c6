/* The reader of delimited text, and the keys of its words. */
#include "core/base/delimited/sheet.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

typedef struct {
    const p2pi_sheet *sheet;
    size_t rows;
    uint64_t digest;
} pass;

static void
require(bool truth)
{
    if (!truth)
        abort();
}

/* Other sites accept only a word that copying does not change. */
static void
check_word(const char *text)
{
    char word[P2PI_WORD], again[P2PI_WORD];

    if (p2pi_word_clean(word, text))
        require(p2pi_word_copy(again, word) && strcmp(word, again) == 0 && p2pi_words_match(word, again));
}

static p2p_status
check_row(void *user, const p2pi_cells *row)
{
    pass *self = user;

    require(row->count == self->sheet->width);
    for (size_t k = 0; k < row->count; k++) {
        uint64_t bits = 0;

        require(!isinf(row->numbers[k]));
        check_word(row->texts[k]);
        if (!isnan(row->numbers[k]))
            memcpy(&bits, &row->numbers[k], sizeof bits);
        self->digest = 31 * self->digest + bits;
    }
    self->rows++;
    return P2P_OK;
}

/* The first pass may settle formats on its way, but must see the same rows as a later one. */
static void
read_twice(p2pi_sheet *sheet, bool has_header)
{
    pass first = { .sheet = sheet }, second = first;

    if (p2pi_sheet_open(sheet) != P2P_OK || sheet->head_count == 0 || p2pi_sheet_begin(sheet, has_header) != P2P_OK)
        return;
    if (p2pi_sheet_read(sheet, check_row, &first) != P2P_OK)
        return;
    require(p2pi_sheet_read(sheet, check_row, &second) == P2P_OK);
    require(first.rows == second.rows && first.digest == second.digest);
}

int
LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    const p2pi_text_file file = { "fuzz", { len > 0 ? (const char *)bytes : "", len } };

    for (int options = 0; options < 3; options++) {
        p2pi_sheet sheet = {
            .path = file.path, .read_lines = p2pi_text_file_lines, .file = &file, .keeps_all_rows = options == 2
        };

        require(p2pi_arena_new(&sheet.arena) == P2P_OK);
        read_twice(&sheet, options > 0);
        p2pi_arena_destroy(&sheet.arena);
    }
    return 0;
}
