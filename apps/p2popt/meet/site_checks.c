/* Validation for p2popt invite and p2popt join that the library cannot do itself. */
#include "meet/site_checks.h"

#include "common/output_file.h"
#include "operate/control_socket.h"
#include "web/http_server.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static p2p_status
check_port(const char *option, const char *text)
{
    http_address address;
    p2p_status st = P2P_OK;
    int fd;

    P2P_TRY(http_address_parse(&address, option, text));
    if ((fd = socket(address.socket.any.sa_family, SOCK_STREAM, 0)) < 0)
        return P2P_OK;
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){ 1 }, sizeof(int));
    if (bind(fd, &address.socket.any,
             address.socket.any.sa_family == AF_INET ? sizeof address.socket.v4 : sizeof address.socket.v6) != 0)
        st = p2p_fail(P2P_EIO, "--%s %s: cannot listen there: %s", option, text, strerror(errno));
    close(fd);
    return st;
}

static p2p_status
check_log(const char *path)
{
    FILE *file = fopen(path, "ae");

    if (file == NULL)
        return p2p_fail(P2P_EIO, "--log %s: cannot be written: %s", path, strerror(errno));
    fclose(file);
    return P2P_OK;
}

p2p_status
site_check_node(const node_request *node)
{
    if (node->metrics_listen != NULL)
        P2P_TRY(check_port("metrics-listen", node->metrics_listen));
    if (node->page.wanted)
        P2P_TRY(check_port("web", node->page.address));
    if (node->saving.folder != NULL)
        P2P_TRY(output_folder(node->saving.folder));
    if (node->control != NULL && !control_socket_is_possible(node->control))
        return p2p_fail(P2P_EIO, "--control %s: expected a short, unused path in an existing folder", node->control);
    if (node->log == NULL)
        return P2P_OK;
    return check_log(node->log);
}

bool
site_is_expected(const site_list *expected, const char *key)
{
    for (size_t i = 0; i < expected->count; i++)
        if (strcmp(expected->of[i].key, key) == 0)
            return true;
    return expected->count == 0;
}

p2p_status
site_check_members(const site_list *expected, const p2p_swarm *swarm, size_t own_rank)
{
    for (size_t rank = 0; rank < p2p_swarm_size(swarm); rank++)
        if (rank != own_rank && p2p_swarm_public_key(swarm, rank) != NULL &&
            !site_is_expected(expected, p2p_swarm_public_key(swarm, rank)))
            return p2p_fail(P2P_EREFUSED,
                            "%s has the key %s, which is not listed in --expect: no data have left this site",
                            p2p_swarm_label(swarm, rank).s, p2p_swarm_public_key(swarm, rank));
    for (size_t i = 0; i < expected->count; i++)
        if (p2p_swarm_rank_of(swarm, expected->of[i].key, &(size_t){ 0 }) != P2P_OK)
            return p2p_fail(P2P_EREFUSED, "--expect %s: no member has this key: no data have left this site",
                            expected->of[i].key);
    return P2P_OK;
}
