"""Nodes on this machine, whose connections pass through forwarders."""

import contextlib
import queue
import socket
import threading
import time

reserved = []


def in_thread(function, *arguments):
    threading.Thread(target=function, args=arguments, daemon=True).start()


def free_ports(count):
    """The ports stay bound, so the system gives them to no other socket, not even while a node restarts.

    A node can still listen there, because both sockets have SO_REUSEADDR.
    """
    for _ in range(count):
        reserved.append(socket.socket())
        reserved[-1].setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reserved[-1].bind(("127.0.0.1", 0))
    return [holder.getsockname()[1] for holder in reserved[-count:]]


def break_link(forwarders):
    """Close all forwarders of a link when one has reached its limit. So its nodes need no short timeout to notice."""
    while not any(forwarder.is_full() for forwarder in forwarders):
        time.sleep(0.1)
    for forwarder in forwarders:
        forwarder.close()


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
        self._sockets = [self._server]
        in_thread(self._accept)

    def passed(self):
        return sum(self._sizes)

    def is_full(self):
        return self.passed() >= self._limit

    def close(self):
        for each in self._sockets:
            with contextlib.suppress(OSError):
                each.shutdown(socket.SHUT_RDWR)

    def _accept(self):
        while True:
            try:
                near = self._server.accept()[0]
            except OSError:
                return
            self._sockets.append(near)
            try:
                far = socket.create_connection(("127.0.0.1", self._target))
            except OSError:
                near.close()
                continue
            self._sockets.append(far)
            for source, target in (near, far), (far, near):
                source.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                in_thread(self._copy, source, target)

    def _copy(self, source, target):
        try:
            while data := source.recv(1 << 16):
                if not self.is_full():
                    self._sizes.append(len(data))
                    target.sendall(data)
            target.shutdown(socket.SHUT_WR)
        except OSError:
            pass


class DelayingForwarder(Forwarder):
    """Delays all bytes by `delay()` seconds. That function may also block, which holds them back."""

    def __init__(self, target, delay):
        self._delay = delay
        super().__init__(target)

    def _copy(self, source, target):
        line = queue.SimpleQueue()
        in_thread(self._deliver, line, target)
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 16):
                line.put((time.monotonic() + self._delay(), data))
        line.put(None)

    @staticmethod
    def _deliver(line, target):
        with contextlib.suppress(OSError):
            for due, data in iter(line.get, None):
                time.sleep(max(0, due - time.monotonic()))
                target.sendall(data)
            target.shutdown(socket.SHUT_WR)
