/* Serves the web page's static files and the installed JavaScript libraries. No other files are accessible. */
#ifndef WEB_FILES_H
#define WEB_FILES_H

#include "web/http_server.h"

enum { WEB_FILES = 13 };

typedef struct {
    char paths[WEB_FILES][1024];
} web_files;

/** P2P_EIO: a file is not installed, and the error names its package. */
p2p_status web_files_find(web_files *self);
/** Send the file of a URL such as "/" or "/page.js", or the status 404. */
enum MHD_Result web_files_send(const web_files *self, struct MHD_Connection *connection, const char *url);

#endif
