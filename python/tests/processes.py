"""Runs a function as the nodes of a swarm, in forked processes over TCP."""

import atexit
import contextlib
import multiprocessing
import pickle
import socket
import time
import traceback

import p2popt

PATIENCE = 120  # seconds after which a test counts as hung
context = multiprocessing.get_context("fork")
reserved = []  # the sockets that hold the latest free ports


def wait_until(condition):
    deadline = time.monotonic() + PATIENCE
    while not condition():
        assert time.monotonic() < deadline, "the condition is never met"
        time.sleep(0.02)


@atexit.register
def release_ports(keep=0):
    while len(reserved) > keep:
        reserved.pop(0).close()


def free_ports(count):
    """Return distinct ports that are unused on all addresses, because some nodes listen on all.

    They stay bound, so the system gives them to no other socket. A node can still listen there, with SO_REUSEADDR.
    """
    release_ports(keep=16)
    for _ in range(count):
        reserved.append(socket.socket())
        reserved[-1].setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reserved[-1].bind(("", 0))
    return [holder.getsockname()[1] for holder in reserved[-count:]]


def local_swarm(nodes, **settings):
    """Return the configuration of a swarm on the loopback interface, by default unencrypted and fully connected."""
    endpoints = [f"tcp://127.0.0.1:{port}" for port in free_ports(nodes)]
    return p2popt.Swarm(endpoints, **{"security": "none", "topology": "complete", **settings})


class Process(context.Process):
    """Calls a function in a child, which is killed at the end of the with block."""

    def __init__(self, function, *arguments):
        super().__init__()
        self.call = lambda: function(*arguments)
        self.reader, self.writer = context.Pipe(duplex=False)

    def run(self):
        try:
            outcome = self.call(), None
        except BaseException:
            outcome = None, traceback.format_exc()
        self.writer.send_bytes(pickle.dumps(outcome))

    def result(self, patience=PATIENCE):
        """Wait for the function's return value. An exception in the child fails the test with its traceback."""
        assert self.reader.poll(patience), "the process hangs"
        value, failure = pickle.loads(self.reader.recv_bytes())
        assert failure is None, failure
        return value

    def __enter__(self):
        self.start()
        self.writer.close()
        return self

    def __exit__(self, *exception):
        self.kill()
        self.join()


@contextlib.contextmanager
def started(function, swarm):
    """Start function(swarm) once per rank, which it finds in swarm.rank, and yield the processes."""
    with contextlib.ExitStack() as stack:
        yield [stack.enter_context(Process(function, swarm.replace(rank=rank))) for rank in range(len(swarm))]


def run(function, swarm, patience=PATIENCE):
    """Return the result of function(swarm) at each node."""
    with started(function, swarm) as nodes:
        return [node.result(patience) for node in nodes]
