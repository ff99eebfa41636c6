"""The memory that a member costs a node: the growth of its peak resident memory, without the buffers of the kernel.

Usage: floods.py [P2POPT [MEGABYTES]], in the build folder. It needs pyzmq. The output has rows for run-bench.sh.
The member has the key of node 1. It sends one message of many frames to node 0, which waits for its neighbours.
"""

import contextlib
import importlib.util
import os
import socket
import subprocess
import sys
import tempfile
import time

from strangers import peak_bytes

SMALL = ["--max-byzantine", "1", "--data", "sample:heart"]
LARGE = ["--max-byzantine", "1", "--problem", "consensus:dim=1000000"]


@contextlib.contextmanager
def waiting_node(tool, options):
    """Yields the process of node 0, its port, and the folder of the keys. Node 1 has the next port."""
    with tempfile.TemporaryDirectory() as folder:
        with socket.create_server(("127.0.0.1", 0)) as holder:
            port = holder.getsockname()[1]
        init = [tool, "init", "--nodes", "4", "--port-base", str(port), "--output", f"{folder}/s", *options]
        subprocess.run(init, check=True, capture_output=True)
        command = [tool, "node", "--swarm", "s/swarm.yaml", "--key", "s/node-0.cert_secret"]
        with subprocess.Popen(command, cwd=folder, stderr=subprocess.DEVNULL) as process:
            try:
                yield process, port, f"{folder}/s"
            finally:
                process.kill()


def connect(context, port, keys, is_outgoing):
    """Returns a socket, and the frames with which its messages begin."""
    import zmq.auth

    member = context.socket(zmq.ROUTER if is_outgoing else zmq.DEALER)
    member.linger, member.immediate, member.rcvtimeo = 0, 1, 60000
    member.curve_publickey, member.curve_secretkey = zmq.auth.load_certificate(f"{keys}/node-1.cert_secret")
    if is_outgoing:
        member.curve_server = True
        member.bind(f"tcp://127.0.0.1:{port + 1}")
        return member, member.recv_multipart()[:1]
    member.curve_serverkey = zmq.auth.load_certificate(f"{keys}/node-0.cert_secret")[0]
    member.connect(f"tcp://127.0.0.1:{port}")
    assert member.poll(60000, zmq.POLLOUT)
    return member, []


def settled_peak(process):
    peak = 0
    while peak < peak_bytes(process):
        peak = peak_bytes(process)
        time.sleep(2)
    return peak


def measure(tool, name, total, options=SMALL, size=4000, connections=1, is_outgoing=False):
    import zmq

    with waiting_node(tool, options) as (process, port, keys), zmq.Context() as context:
        members = [connect(context, port, keys, is_outgoing) for _ in range(connections)]
        before, frame = settled_peak(process), zmq.Frame(bytes(size))
        for member, envelope in members:
            for part in envelope + [frame] * (total // connections // (size + 35)):
                member.send(part, zmq.SNDMORE, copy=False)
        for member, _ in members:
            member.send(b"")
        megabytes = (settled_peak(process) - before) / 1e6
        context.destroy()
    print("row", "floods", name, f"{total / 1e6:.0f} MB", f"{megabytes:.1f}", "MB", sep="\t", flush=True)


def main(tool, megabytes=200):
    total = int(megabytes) * 10**6
    measure(tool, "an accepted connection", total)
    measure(tool, "an outgoing connection", total, is_outgoing=True)
    measure(tool, "20 connections", total, connections=20)
    measure(tool, "empty frames", total // 10, size=0)
    measure(tool, "a million entries", 3 * total, LARGE)


if __name__ == "__main__":
    if importlib.util.find_spec("zmq") is None:
        print("floods.py needs pyzmq", file=sys.stderr)
    else:
        main(os.path.abspath(sys.argv[1] if sys.argv[1:] else "p2popt"), *sys.argv[2:])
