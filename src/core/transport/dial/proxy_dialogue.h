/* Proxy handshakes: HTTP CONNECT (RFCs 9110 and 7617) and SOCKS5 (RFCs 1928 and 1929). */
#ifndef P2PI_PROXY_DIALOGUE_H
#define P2PI_PROXY_DIALOGUE_H

#include "core/transport/dial/proxy_choice.h"
#include "core/transport/dial/stream.h"

/**
 * The stream is connected to the proxy, and then leads to `to`. The proxy resolves the name.
 *
 * @return P2P_OK; P2P_EREFUSED; P2P_EPROTO; errors of the stream. The message is only the reason.
 */
p2p_status p2pi_proxy_ask(p2pi_stream *stream, const p2pi_proxy *proxy, const p2pi_address *to);

#endif
