#!/usr/bin/env python3
"""A slow line that fails for good when one of the files exists. It then loses the bytes on their way to the target.

Usage: lossy_line.py TARGET-PORT LOG FILE... It prints its own port. The delay begins when LOG has round 3.
"""
import contextlib
import os
import pathlib
import queue
import socket
import sys
import threading
import time

TARGET, LOG, FILES = ("127.0.0.1", int(sys.argv[1])), pathlib.Path(sys.argv[2]), sys.argv[3:]
DELAY = 0.3


def in_thread(function, *arguments):
    threading.Thread(target=function, args=arguments, daemon=True).start()


def read(source, chunks):
    with contextlib.suppress(OSError):
        while data := source.recv(65536):
            chunks.put((time.monotonic(), data))
    chunks.put((0, b""))


def copy(source, sink, is_lossy):
    chunks = queue.Queue()
    in_thread(read, source, chunks)
    with contextlib.suppress(OSError):
        while (chunk := chunks.get())[1]:
            if is_lossy and "round 3" in LOG.read_text():
                time.sleep(max(0, chunk[0] + DELAY - time.monotonic()))
            if not (is_lossy and any(map(os.path.exists, FILES))):
                sink.sendall(chunk[1])
        sink.shutdown(socket.SHUT_WR)


server = socket.create_server(("127.0.0.1", 0))
print(server.getsockname()[1], flush=True)
while True:
    near = server.accept()[0]
    try:
        far = socket.create_connection(TARGET)
    except OSError:
        near.close()
        continue
    in_thread(copy, near, far, True)
    in_thread(copy, far, near, False)
