/* The results table of a sweep: a tab-separated file that is replaced atomically whenever a row is added. */
#include "common/sweep_table.h"

#include "common/output_file.h"

#include <ctype.h>
#include <errno.h>
#include <p2popt/internal/statistics.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

static p2p_status
append(sweep_table *self, const char *line)
{
    const size_t length = strlen(line);
    char *text = realloc(self->text, self->length + length + 2);

    if (text == NULL)
        return p2p_fail(P2P_ENOMEM, "%s: no memory for a table of %zu bytes", self->path, self->length);
    self->text = text;
    memcpy(text + self->length, line, length);
    self->length += length;
    text[self->length++] = '\n';
    text[self->length] = '\0';
    return P2P_OK;
}

/* The file's text, if there is a file. */
static p2p_status
load(sweep_table *self)
{
    FILE *file = fopen(self->path, "re");
    char *line = NULL;
    size_t capacity = 0;
    p2p_status st = P2P_OK;

    if (file == NULL)
        return errno == ENOENT ? P2P_OK : p2p_fail(P2P_EIO, "%s: %s", self->path, strerror(errno));
    while (st == P2P_OK && getline(&line, &capacity, file) >= 0) {
        line[strcspn(line, "\n")] = '\0';
        st = append(self, line);
    }
    if (st == P2P_OK && ferror(file))
        st = p2p_fail(P2P_EIO, "%s: %s", self->path, strerror(errno));
    free(line);
    fclose(file);
    return st;
}

p2p_status
table_open(sweep_table *self, const char *path, const char *settings, const char *columns)
{
    sweep_table head = { .path = path };
    p2p_status st;

    *self = (sweep_table){ .path = path };
    st = append(&head, settings);
    if (st == P2P_OK)
        st = append(&head, columns);
    if (st == P2P_OK)
        st = load(self);
    if (st == P2P_OK) {
        head.rows = head.length;
        if (self->length == 0) {
            *self = head;
            return P2P_OK;
        }
        self->rows = head.length;
        if (self->length < head.length || memcmp(self->text, head.text, head.length) != 0)
            st = p2p_fail(
                P2P_EINVAL,
                "%s: the table was written with different settings: expected \"%s\" in line 1, or a new file", path,
                settings);
    }
    table_close(&head);
    if (st != P2P_OK)
        table_close(self);
    return st;
}

/* A spreadsheet removes the quotes around a cell, and a text with an apostrophe of its own must keep it. */
static bool
needs_apostrophe(const char *text)
{
    return p2p_csv_is_formula(text + strspn(text, "'\""));
}

void
table_append_cell(char *row, size_t cap, const char *text, const char *behind)
{
    size_t length = strlen(row);

    snprintf(row + length, cap - length, "%s%s", needs_apostrophe(text) ? "'" : "", text);
    for (; row[length] != '\0'; length++)
        if (strchr("\t\r\n", row[length]) != NULL)
            row[length] = ' ';
    snprintf(row + length, cap - length, "%s", behind);
}

const char *
table_cell_text(const char *cell)
{
    return cell + (cell[0] == '\'' && needs_apostrophe(cell));
}

bool
table_has(const sweep_table *self, const char *key)
{
    const size_t length = strlen(key);

    for (const char *line = self->text + self->rows; *line != '\0'; line = strchr(line, '\n') + 1)
        if (strncmp(line, key, length) == 0)
            return true;
    return false;
}

p2p_status
table_add(sweep_table *self, const char *row)
{
    P2P_TRY(append(self, row));
    return output_write(self->path, self->text, self->length);
}

/* The name has the start of the settings for people, and a hash that makes it unique. */
sweep_folder
table_folder(const char *path, const char *key)
{
    unsigned char hash[crypto_hash_sha256_BYTES];
    char name[100] = "", digits[13];
    sweep_folder folder;

    for (size_t i = 0; key[i] != '\0' && i < sizeof name - 1; i++)
        name[i] = isalnum((unsigned char)key[i]) || (i > 0 && strchr("=.+-", key[i]) != NULL) ? key[i] : '_';
    crypto_hash_sha256(hash, (const unsigned char *)key, strlen(key));
    sodium_bin2hex(digits, sizeof digits, hash, sizeof digits / 2);
    snprintf(folder.s, sizeof folder.s, "%s.runs/%s%s", path, name, digits);
    return folder;
}

void
table_close(sweep_table *self)
{
    free(self->text);
    self->text = NULL;
}
