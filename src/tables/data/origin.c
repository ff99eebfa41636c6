/*
 * Resolves a data spec ("PATH", "csv:label=last:PATH" or "sample:NAME") to a file, a format and its options
 * (origin.h).
 */
#include "tables/data/origin.h"

#include "core/base/decimal.h"
#include "core/base/file.h"
#include "core/base/os/os_file.h"
#include "tables/data/formats/byte_stream.h"
#include "tables/data/formats/foreign_formats.h"
#include "tables/data/formats/lines.h"

#include <errno.h>
#include <p2popt/internal/data_details.h>
#include <p2popt/internal/suggestion.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static const p2pi_format *const formats[] = { &p2pi_format_libsvm, &p2pi_format_csv, &p2pi_format_npy,
                                              &p2pi_format_npz };

enum { FORMATS = sizeof formats / sizeof *formats };

static p2p_status
set_path(p2pi_origin *o, const char *path)
{
    if (path[0] == '\0')
        return p2p_fail(P2P_EINVAL, "data: no file is named");
    if (strlen(path) >= sizeof o->input.path)
        return p2p_fail(P2P_EINVAL, "data: %.60s...: the path is longer than %zu bytes", path,
                        sizeof o->input.path - 1);
    strcpy(o->input.path, strcmp(path, "-") == 0 ? "/dev/stdin" : path);
    return P2P_OK;
}

/* The file of an installed set has one of these suffixes. */
static const char *const sample_suffixes[] = { ".svm.gz", ".csv.gz", NULL };
static const p2pi_format *const sample_formats[] = { &p2pi_format_libsvm, &p2pi_format_csv };

static p2p_status
unknown_sample(const char *name)
{
    char folder[P2PI_PATH_MAX], all[512] = "";

    if (p2p_data_locate(folder, sizeof folder, "data") != P2P_OK ||
        !p2pi_file_list(folder, sample_suffixes, all, sizeof all))
        return p2p_fail(P2P_EINVAL,
                        "data sample:%s: the sample data are not installed in %s (P2POPT_DATADIR overrides)", name,
                        folder);
    return p2p_fail(P2P_EINVAL, "data sample:%s: unknown; installed: %s%s", name, all,
                    p2p_suggest(&(p2p_suggestion){ 0 }, name, strlen(name), all));
}

static p2p_status
find_sample(p2pi_origin *o, const char *name)
{
    enum { DIRECTORY_AND_SUFFIX_BYTES = 16 };
    char relative[256];

    o->is_sample = true;
    P2P_TRY(p2pi_byte_stream_require_gzip("the sample data"));
    if (name[0] == '\0' || strchr(name, '/') != NULL || strlen(name) > sizeof relative - DIRECTORY_AND_SUFFIX_BYTES)
        return unknown_sample(name);
    for (size_t i = 0; sample_suffixes[i] != NULL; i++) {
        o->format = sample_formats[i];
        snprintf(relative, sizeof relative, "data/%s%s", name, sample_suffixes[i]);
        P2P_TRY(p2p_data_locate(o->input.path, sizeof o->input.path, relative));
        if (access(o->input.path, F_OK) == 0)
            return p2pi_spec_parse("data format", &o->format->entry, p2pi_span_of(""), &o->input.param);
    }
    return unknown_sample(name);
}

/* "csv:PATH" or "csv:key=value,key=value:PATH": options have a '=' before the next ':', and no '/' before that. */
static p2p_status
read_forced(p2pi_origin *o, p2pi_span rest)
{
    const char *colon = memchr(rest.at, ':', rest.len);
    size_t len = colon ? (size_t)(colon - rest.at) : 0;
    const char *equals = len > 0 ? memchr(rest.at, '=', len) : NULL;

    if (equals != NULL && memchr(rest.at, '/', (size_t)(equals - rest.at)) == NULL) {
        o->options = (p2pi_span){ rest.at, len };
        rest.at = colon + 1;
    }
    P2P_TRY(p2pi_spec_parse("data format", &o->format->entry, o->options, &o->input.param));
    return set_path(o, rest.at);
}

/* Finds the first line with data, and whether it is "LABEL INDEX:VALUE ..." as in LIBSVM text. */
static p2p_status
look_for_libsvm(void *user, char *line)
{
    const char *label = line + strspn(line, " \t"), *end;

    if (*label == '\0' || *label == '#')
        return P2P_OK;
    p2pi_decimal(label, &end);
    const char *index = end + strspn(end, " \t"), *colon = index + strspn(index, "0123456789qid");

    *(bool *)user = end > label && index > end && colon > index && *colon == ':';
    return P2PI_ENOUGH;
}

/* A pipe can be read only once, so its format must be named. */
static p2p_status
guess_by_content(p2pi_origin *o)
{
    bool is_libsvm = false;
    struct stat about;

    if (stat(o->input.path, &about) != 0)
        return p2p_fail(P2P_EIO, "%s: cannot be read: no such file", o->input.path);
    if (!S_ISREG(about.st_mode))
        return p2p_fail(
            P2P_EINVAL,
            "data %s: the format cannot be inferred from the name: expected libsvm:PATH, csv:PATH, npy:PATH "
            "or npz:PATH",
            o->input.path);
    P2P_TRY(p2pi_foreign_format_refuse(o->input.path));
    memcpy(o->input.file, o->input.path, sizeof o->input.file);
    p2pi_lines_read(&o->input, p2pi_format_libsvm.suffixes, look_for_libsvm, &is_libsvm);
    o->format = is_libsvm ? &p2pi_format_libsvm : &p2pi_format_csv;
    return P2P_OK;
}

/* Infers the format from the file's suffix or, for a data set split into files such as PATH.1of3.csv, from theirs. */
static p2p_status
guess_format(p2pi_origin *o, const char *path)
{
    P2P_TRY(set_path(o, path));
    for (size_t i = 0; i < FORMATS && o->format == NULL; i++)
        for (size_t k = 0; formats[i]->suffixes[k] != NULL; k++)
            if (p2pi_file_stem(path, formats[i]->suffixes[k]))
                o->format = formats[i];
    for (size_t i = 0; i < FORMATS && o->format == NULL && access(path, F_OK) != 0; i++)
        if (p2pi_lines_has_parts(path, formats[i]->suffixes))
            o->format = formats[i];
    if (o->format == NULL)
        P2P_TRY(guess_by_content(o));
    return p2pi_spec_parse("data format", &o->format->entry, p2pi_span_of(""), &o->input.param);
}

static bool
has_misspelt_prefix(const char *text, p2pi_span prefix, p2p_suggestion *best)
{
    p2p_suggest(best, prefix.at, prefix.len, "sample");
    for (size_t i = 0; i < FORMATS; i++)
        p2p_suggest(best, prefix.at, prefix.len, formats[i]->entry.name);
    return text[prefix.len] == ':' && best->text[0] != '\0' && access(text, F_OK) != 0;
}

p2p_status
p2pi_origin_find(p2pi_origin *o, const char *text)
{
    p2pi_span name, rest;
    p2p_suggestion best = { 0 };
    size_t i;

    *o = (p2pi_origin){ .options = { "", 0 }, .copy = -1 };
    p2pi_spec_split(p2pi_span_of(text), &name, &rest);
    if (p2pi_span_is(name, "sample") && text[name.len] == ':')
        return find_sample(o, rest.at);
    for (i = 0; i < FORMATS && text[name.len] == ':'; i++)
        if (p2pi_span_is(name, formats[i]->entry.name)) {
            o->format = formats[i];
            return read_forced(o, rest);
        }
    return has_misspelt_prefix(text, name, &best) ? p2p_fail(P2P_EINVAL, "data %s: unknown prefix%s", text, best.text)
                                                  : guess_format(o, text);
}

/* ---- pipes */

static bool
copy_all(FILE *from, int to)
{
    char buffer[BUFSIZ];
    size_t got;

    while ((got = p2pi_file_get(from, buffer, sizeof buffer)) > 0)
        if (!p2pi_file_put(to, buffer, got))
            return false;
    return !ferror(from);
}

void
p2pi_origin_name_site(p2pi_origin *o, const char *name)
{
    if (strcmp(o->input.param.site.s, "auto") == 0)
        snprintf(o->input.param.site.s, sizeof o->input.param.site.s, "%s", name);
}

static p2p_status
copy_into_memory(p2pi_origin *o, const char *noun)
{
    p2pi_input *input = &o->input;
    FILE *from = p2pi_file_open(input->path);
    p2p_status st = P2P_OK;

    if (from == NULL || (o->copy = p2pi_os_shared_file(input->file, sizeof input->file)) < 0 ||
        !copy_all(from, o->copy))
        st = p2p_fail(P2P_EIO, "%s: the %s cannot be copied into memory: %s", input->path, noun, strerror(errno));
    if (from != NULL)
        fclose(from);
    return st;
}

p2p_status
p2pi_origin_keep(p2pi_origin *o)
{
    struct stat s;

    if (o->copy >= 0 || stat(o->input.path, &s) != 0 || !S_ISREG(s.st_mode))
        return P2P_OK;
    return copy_into_memory(o, "file");
}

p2p_status
p2pi_origin_open(p2pi_origin *o)
{
    p2pi_input *input = &o->input;
    struct stat s;

    memcpy(input->file, input->path, sizeof input->file);
    if (input->frame != NULL)
        return P2P_OK;
    if (o->format != &p2pi_format_npz)
        P2P_TRY(p2pi_foreign_format_refuse(input->path));
    if (stat(input->path, &s) != 0 || !S_ISFIFO(s.st_mode))
        return P2P_OK;
    return copy_into_memory(o, "pipe");
}

void
p2pi_origin_close(p2pi_origin *o)
{
    if (o->copy >= 0)
        p2pi_os_shared_file_close(o->copy, o->input.file);
    o->copy = -1;
}

p2p_status
p2p_data_buffer(const char *path, p2p_text *out, int *fd)
{
    p2pi_origin o;
    p2p_status st = p2pi_origin_find(&o, path);

    if (st == P2P_OK)
        st = p2pi_origin_open(&o);
    if (st == P2P_OK && o.copy >= 0 &&
        snprintf(out->s, sizeof out->s, "%s:%.*s%s%s", o.format->entry.name, (int)o.options.len, o.options.at,
                 o.options.len > 0 ? ":" : "", o.input.file) >= (int)sizeof out->s)
        st = p2p_fail(P2P_ENOSPC, "data %.60s...: expected fewer than %d bytes of options", path, P2P_TEXT_MAX - 32);
    if (st != P2P_OK)
        p2pi_origin_close(&o);
    *fd = o.copy;
    return st;
}
