"""Nodes on this machine, whose connections pass through forwarders."""

import socket
import threading


def in_thread(function, *arguments):
    threading.Thread(target=function, args=arguments, daemon=True).start()


def free_ports(count):
    servers = [socket.create_server(("127.0.0.1", 0)) for _ in range(count)]
    ports = [server.getsockname()[1] for server in servers]
    for server in servers:
        server.close()
    return ports


class Forwarder:
    """Listens at `port`, and copies its connections to the target port. After `limit` bytes it drops all further ones."""

    def __init__(self, target, limit=float("inf")):
        self._server, self._target, self._limit, self._sizes = (
            socket.create_server(("127.0.0.1", 0)),
            target,
            limit,
            [],
        )
        self.port = self._server.getsockname()[1]
        in_thread(self._accept)

    def passed(self):
        return sum(self._sizes)

    def _accept(self):
        while True:
            near = self._server.accept()[0]
            try:
                far = socket.create_connection(("127.0.0.1", self._target))
            except OSError:
                near.close()
                continue
            for source, target in (near, far), (far, near):
                source.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                in_thread(self._copy, source, target)

    def _copy(self, source, target):
        try:
            while data := source.recv(1 << 16):
                if self.passed() < self._limit:
                    self._sizes.append(len(data))
                    target.sendall(data)
            target.shutdown(socket.SHUT_WR)
        except OSError:
            pass
