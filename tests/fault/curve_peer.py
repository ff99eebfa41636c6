"""A CurveZMQ peer (RFCs 23 and 26) on plain sockets, with which a test can send anything to a real node."""

import ctypes
import ctypes.util
import os
import random
import re
import socket
import struct
import time
import zlib

from zmq.utils import z85

sodium = ctypes.CDLL(ctypes.util.find_library("sodium"))
sodium.sodium_init()
HELLO, REFUSE, ENQUIRY, HEALTH = 1, 3, 14, 15
LIMIT = 120  # seconds after which a wait counts as a hang

with open(f"{os.environ['SRCDIR']}/src/core/wire/header.h") as header:
    PROTOCOL = int(re.search(r"P2PI_PROTOCOL = (\d+)", header.read())[1])


def key_pair():
    public, secret = ctypes.create_string_buffer(32), ctypes.create_string_buffer(32)
    sodium.crypto_box_keypair(public, secret)
    return public.raw, secret.raw


def shared(public, secret):
    key = ctypes.create_string_buffer(32)
    assert sodium.crypto_box_beforenm(key, public, secret) == 0
    return key.raw


def box(text, nonce, key):
    out = ctypes.create_string_buffer(len(text) + 16)
    sodium.crypto_box_easy_afternm(out, text, ctypes.c_ulonglong(len(text)), nonce, key)
    return out.raw


def unbox(data, nonce, key):
    out = ctypes.create_string_buffer(max(len(data) - 16, 1))
    if sodium.crypto_box_open_easy_afternm(out, data, ctypes.c_ulonglong(len(data)), nonce, key) != 0:
        raise ConnectionError("a box does not open")
    return out.raw[: len(data) - 16]


def read_keys(path):
    text = open(path).read()
    return tuple(z85.decode(re.search(name + r'-key = "(.{40})"', text)[1].encode()) for name in ("public", "secret"))


def framed(body, flags=0):
    if len(body) < 256:
        return bytes([flags, len(body)]) + body
    return bytes([flags | 2]) + struct.pack(">Q", len(body)) + body


def greeting(is_server):
    return b"\xff" + bytes(8) + b"\x7f\3\1" + b"CURVE".ljust(20, b"\0") + bytes([is_server]) + bytes(31)


def prop(name, value):
    return bytes([len(name)]) + name + struct.pack(">I", len(value)) + value


def message(kind, sender, payload=b"", protocol=PROTOCOL):
    """A message with a full header, as in src/core/wire/header.h."""
    fields = protocol, kind, 1, 0, 0, sender, 0, 0, 0, 0, 0, len(payload), 0, 0xFFFFFFFF
    head = b"P2PO" + struct.pack("<BBBBQIIIIQQIII", *fields)
    return head + struct.pack("<I", zlib.crc32(head)) + payload


def unwrapped(frame):
    """Remove the head of a numbered frame, as in src/core/transport/zmq/lane_head.h."""
    head = re.match(rb"(?s)(?:[\x10-\x13\x18-\x1b]|[\x14-\x17\x1c-\x1f].{8})(?:[\x80-\xff]*[\x00-\x7f]){2}", frame)
    return frame[head.end() :] if head else frame


class Connection:
    def __init__(self, sock):
        self.sock = sock
        sock.settimeout(LIMIT)
        if sock.family != socket.AF_UNIX:
            sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def read(self, count):
        data = b""
        while len(data) < count:
            more = self.sock.recv(count - len(data))
            if not more:
                raise ConnectionError("closed")
            data += more
        return data

    def frame(self):
        flags = self.read(1)[0]
        return self.read(int.from_bytes(self.read(8 if flags & 2 else 1), "big"))

    def as_client(self, keys, server):
        public, secret = key_pair()
        self.sock.sendall(greeting(0))
        self.read(64)
        one, two = struct.pack(">Q", 1), struct.pack(">Q", 2)
        first = shared(server, secret)
        signature = box(bytes(64), b"CurveZMQHELLO---" + one, first)
        self.sock.sendall(framed(b"\5HELLO\1\0" + bytes(72) + public + one + signature, 4))
        welcome = self.frame()
        text = unbox(welcome[24:], b"WELCOME-" + welcome[8:24], first)
        self.key, nonce = shared(text[:32], secret), os.urandom(16)
        vouch = box(public + server, b"VOUCH---" + nonce, shared(text[:32], keys[1]))
        inner = keys[0] + nonce + vouch + prop(b"Socket-Type", b"DEALER")
        self.sock.sendall(
            framed(b"\10INITIATE" + text[32:] + two + box(inner, b"CurveZMQINITIATE" + two, self.key), 4)
        )
        if not self.frame().startswith(b"\5READY"):
            raise ConnectionError("refused")
        self.nonce, self.mine, self.theirs = 3, b"CurveZMQMESSAGEC", b"CurveZMQMESSAGES"
        return self

    def as_server(self, keys, transient=None):
        """`transient` replaces the public key of the session in WELCOME."""
        self.sock.sendall(greeting(1))
        self.read(64)
        client = self.frame()[80:112]
        public, secret = key_pair()
        nonce, one = os.urandom(16), struct.pack(">Q", 1)
        text = (transient or public) + bytes(96)
        self.sock.sendall(framed(b"\7WELCOME" + nonce + box(text, b"WELCOME-" + nonce, shared(client, keys[1])), 4))
        if transient:
            return self
        self.frame()
        self.key = shared(client, secret)
        self.sock.sendall(
            framed(b"\5READY" + one + box(prop(b"Socket-Type", b"ROUTER"), b"CurveZMQREADY---" + one, self.key), 4)
        )
        self.nonce, self.mine, self.theirs = 2, b"CurveZMQMESSAGES", b"CurveZMQMESSAGEC"
        return self

    def seal(self, body, flags=0):
        """Flag 1: more frames follow. Flag 2: a command."""
        nonce = struct.pack(">Q", self.nonce)
        self.nonce += 1
        return framed(b"\7MESSAGE" + nonce + box(bytes([flags]) + body, self.mine + nonce, self.key))

    def send(self, body, flags=0):
        self.sock.sendall(self.seal(body, flags))

    def receive(self):
        frame = self.frame()
        return unbox(frame[16:], self.theirs + frame[8:16], self.key)[1:]

    def receive_message(self):
        while not (body := unwrapped(self.receive())):
            pass
        return body

    def is_open(self):
        """A PING is answered by ZeroMQ itself, and is no message."""
        try:
            self.send(b"\4PING\0\0", 2)
            while not self.receive().startswith(b"\4PONG"):
                pass
            return True
        except OSError:
            return False

    def close(self):
        self.sock.close()


def dial(port, source=None):
    return Connection(socket.create_connection(("127.0.0.1", port), LIMIT, source and (source, 0)))


def listen(port):
    server = socket.create_server(("127.0.0.1", port))
    server.settimeout(LIMIT)
    return server


def free_ports(count):
    while True:
        base = random.randrange(12000, 30000)
        try:
            for port in range(base, base + count):
                socket.create_server(("127.0.0.1", port)).close()
            return base
        except OSError:
            pass


def wait_until(condition, what):
    deadline = time.monotonic() + LIMIT
    while not condition():
        assert time.monotonic() < deadline, f"timed out waiting until {what}"
        time.sleep(0.05)
