/* Recognises unsupported file formats, which would produce confusing errors if parsed as CSV (foreign_formats.h). */
#include "tables/data/formats/foreign_formats.h"

#include "core/base/file.h"

#include <string.h>
#include <strings.h>
#include <sys/stat.h>

enum { HEAD = 1 << 14 }; /* bytes that are read. An ARFF file often begins with a long comment */

static const char *
format_of(const char *text)
{
    static const struct {
        const char *start, *format;
        bool has_zero; /* a zero byte follows, without which the start could be the name of a column */
    } marks[] = {
        { "@relation", "ARFF", false },
        { "PK\3\4", "ZIP, such as an Excel workbook", false },
        { "\xd0\xcf\x11\xe0", "Excel", false },
        { "PAR1\x15", "Parquet", false },
        { "ARROW1", "Arrow", true },
        { "SQLite format 3", "SQLite", false },
        { "$FL2", "SPSS", false },
        { "<stata_dta>", "Stata", false },
        { "HEADER RECORD*", "SAS", false },
        { "\x89HDF", "HDF5", false },
        { "{\"", "JSON", false },
        { "[{", "JSON", false },
        { "<?xml", "XML", false },
        { "<!doctype html", "HTML", false },
    };

    while (*(text += strspn(text, " \t\r\n")) == '%')
        text += strcspn(text, "\n");
    for (size_t i = 0; i < sizeof marks / sizeof *marks; i++)
        if (strncasecmp(text, marks[i].start, strlen(marks[i].start) + marks[i].has_zero) == 0)
            return marks[i].format;
    return NULL;
}

p2p_status
p2pi_foreign_format_refuse(const char *path)
{
    char head[HEAD];
    struct stat about;
    FILE *file;

    if (stat(path, &about) != 0 || !S_ISREG(about.st_mode) || (file = p2pi_file_open(path)) == NULL)
        return P2P_OK;
    head[p2pi_file_get(file, head, sizeof head - 1)] = '\0';
    fclose(file);
    if (format_of(head) == NULL)
        return P2P_OK;
    return p2p_fail(P2P_EPARSE, "%s: the format is %s, which p2popt does not read: export the data as CSV", path,
                    format_of(head));
}
