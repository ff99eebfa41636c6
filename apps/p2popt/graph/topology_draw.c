/* Graphviz reads DOT from a temporary file. The image is moved into place only if the layout succeeds. */
#include "graph/topology_draw.h"

#include "common/child.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

static const char *const formats[] = { "svg", "png", "pdf" };

/* "-Tsvg" for a path that ends with .svg; NULL if the format is not one of those above. */
static const char *
format_option(const char *path, char *option, size_t cap)
{
    const char *dot = strrchr(path, '.');

    for (size_t i = 0; dot != NULL && i < sizeof formats / sizeof *formats; i++)
        if (strcmp(dot + 1, formats[i]) == 0) {
            snprintf(option, cap, "-T%s", formats[i]);
            return option;
        }
    return NULL;
}

static p2p_status
lay_out(const p2p_topology *topology, const char *engine, char *option, p2p_save *save, const char *path)
{
    FILE *dot = tmpfile();
    p2p_status st;

    if (dot == NULL)
        return p2p_fail(P2P_EIO, "%s: cannot create a temporary file: %s", engine, strerror(errno));
    p2p_topology_print(topology, P2P_TOPOLOGY_DOT, dot);
    st = child_filter((char *[]){ (char *)engine, option, NULL }, dot, save, path);
    fclose(dot);
    if (st == P2P_ENOTSUP)
        return p2p_fail(
            P2P_EIO, "%s; install Graphviz (apt-get install graphviz), or write FILE.dot with p2popt topology make",
            p2p_last_error());
    return st;
}

p2p_status
topology_draw(const p2p_topology *topology, const char *engine, const char *path)
{
    char option[8];
    p2p_save save = { 0 };

    if (format_option(path, option, sizeof option) == NULL)
        return p2p_fail(P2P_EINVAL, "--output %s: expected a name that ends with .svg, .png or .pdf", path);
    return p2p_save_finish(&save, lay_out(topology, engine, option, &save, path));
}
