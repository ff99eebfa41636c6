"""The memory that strangers cost a node: the growth of its peak resident memory, without the buffers of the kernel.

Usage: strangers.py [P2POPT [WAVES]], in the build folder. The output has rows for run-bench.sh.
Each stranger has its own loopback address. It sends a greeting of ZMTP 3.0, and all but the last byte of one frame.
"""

import contextlib
import pathlib
import socket
import struct
import subprocess
import sys
import tempfile
import time

STRANGERS = 300
GREETING = (b"\xff" + bytes(8) + b"\x7f\x03\x00CURVE").ljust(64, b"\0")
LONG_COMMAND = b"\x06"


def unfinished_frame(size):
    return GREETING + LONG_COMMAND + struct.pack(">Q", size) + bytes(size - 1)


def peak_bytes(process):
    status = pathlib.Path(f"/proc/{process.pid}/status").read_text()
    return 1024 * int(status.split("VmHWM:")[1].split()[0])


@contextlib.contextmanager
def waiting_node(tool):
    """Node 0 of two, which waits for its neighbour. Yields its process and its address."""
    with tempfile.TemporaryDirectory() as folder, socket.create_server(("127.0.0.1", 0), backlog=1024) as listener:
        swarm = ["--nodes", "2", "--method", "dgd", "--problem", "quadratic:dim=50000", "--output", f"{folder}/s"]
        subprocess.run([tool, "init", *swarm], check=True, capture_output=True)
        address = listener.getsockname()
        node = ["--swarm", f"{folder}/s/swarm.yaml", "--rank", "0", "--key", f"{folder}/s/node-0.cert_secret"]
        node += ["--listen", "tcp://%s:%d" % address, "--listen-fd", str(listener.fileno())]
        command = [tool, "node", *node]
        with subprocess.Popen(command, pass_fds=[listener.fileno()], stderr=subprocess.DEVNULL) as process:
            try:
                with socket.create_connection(address, timeout=60) as first:
                    first.recv(1)
                time.sleep(1)
                yield process, address
            finally:
                process.kill()


def send_some(stranger, rest):
    """Returns the bytes that are not sent yet."""
    try:
        return rest[stranger.send(rest) :]
    except BlockingIOError:
        return rest
    except OSError:
        return b""


def attack(address, message):
    """The strangers connect one after another. All of them send as fast as they can, for half a second."""
    with contextlib.ExitStack() as connections:
        unsent = {}
        for i in range(STRANGERS):
            source = (f"127.2.{i // 250}.{1 + i % 250}", 0)
            stranger = connections.enter_context(socket.create_connection(address, 10, source))
            stranger.setblocking(False)
            unsent[stranger] = send_some(stranger, memoryview(message))
        end = time.monotonic() + 0.5
        while time.monotonic() < end:
            unsent = {stranger: send_some(stranger, rest) for stranger, rest in unsent.items() if rest}
            time.sleep(0.001)


def measure(tool, name, message, waves):
    with waiting_node(tool) as (process, address):
        before = peak_bytes(process)
        for _ in range(waves):
            attack(address, message)
        megabytes = (peak_bytes(process) - before) / 1e6
    print("row", "strangers", name, f"{waves} x {STRANGERS}", f"{megabytes:.1f}", "MB", sep="\t", flush=True)


def main(tool="./p2popt", waves=20):
    measure(tool, "only a greeting", GREETING, 1)
    measure(tool, "a frame of 128 KiB", unfinished_frame(128 << 10), 1)
    measure(tool, "a frame of 128 KiB", unfinished_frame(128 << 10), int(waves))


if __name__ == "__main__":
    main(*sys.argv[1:])
