/* Serves the web page's static files and the installed JavaScript libraries. */
#include "web/web_files.h"

#include <fcntl.h>
#include <p2popt/internal/data_details.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static const char script[] = "text/javascript; charset=utf-8";

static const struct {
    const char *url, *type, *path, *package;
} files[] = {
    { "/", "text/html; charset=utf-8", "web/index.html", "p2popt" },
    { "/icon.svg", "image/svg+xml", "web/icon.svg", "p2popt" },
    { "/page.css", "text/css; charset=utf-8", "web/page.css", "p2popt" },
    { "/page.js", script, "web/page.js", "p2popt" },
    { "/curves.js", script, "web/curves.js", "p2popt" },
    { "/format.js", script, "web/format.js", "p2popt" },
    { "/graph.js", script, "web/graph.js", "p2popt" },
    { "/layout.js", script, "web/layout.js", "p2popt" },
    { "/panels.js", script, "web/panels.js", "p2popt" },
    { "/runs.js", script, "web/runs.js", "p2popt" },
    { "/shares.js", script, "web/shares.js", "p2popt" },
    { "/d3.js", script, "javascript/d3/d3.min.js", "libjs-d3" },
    { "/dygraph.js", script, "javascript/dygraphs/dygraph.min.js", "libjs-dygraphs" },
};

static_assert(sizeof files / sizeof *files == WEB_FILES, "WEB_FILES counts the table");

p2p_status
web_files_find(web_files *self)
{
    for (size_t i = 0; i < WEB_FILES; i++) {
        char *path = self->paths[i];

        P2P_TRY(p2p_data_locate(path, sizeof self->paths[i], files[i].path));
        if (access(path, R_OK) != 0 && strcmp(files[i].package, "p2popt") != 0)
            snprintf(path, sizeof self->paths[i], "/usr/share/%s", files[i].path);
        if (access(path, R_OK) != 0)
            return p2p_fail(P2P_EIO, "--web: %s is missing: install %s, or set P2POPT_DATADIR", path,
                            files[i].package);
    }
    return P2P_OK;
}

static struct MHD_Response *
response_of(const char *path)
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    struct MHD_Response *response = NULL;
    struct stat about;

    if (fd >= 0 &&
        (fstat(fd, &about) != 0 || (response = MHD_create_response_from_fd((size_t)about.st_size, fd)) == NULL))
        close(fd);
    return response;
}

enum MHD_Result
web_files_send(const web_files *self, struct MHD_Connection *connection, const char *url)
{
    for (size_t i = 0; i < WEB_FILES; i++)
        if (strcmp(url, files[i].url) == 0)
            return http_send(connection, MHD_HTTP_OK, files[i].type, response_of(self->paths[i]));
    return http_send_text(connection, MHD_HTTP_NOT_FOUND, "There is no such file.\n");
}
