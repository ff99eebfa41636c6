"""The cases of hostile_peers.sh: attacks on real node processes. Each case first shows that its attack has arrived."""

import itertools
import json
import os
import re
import resource
import socket
import subprocess
import sys

import zmq
from zmq.utils import z85

import curve_peer as peer
from curve_peer import Connection, message, wait_until

P2POPT = os.environ["P2POPT"]
JUNK = b"\1\1x" * 1365 + b"x"  # one bundle of 1366 invalid messages
STRIKES = 4  # invalid messages that lead to a quarantine


class Swarm:
    """A configuration for four nodes, of which a case starts some and plays the others."""

    def __init__(self, *options):
        self.folder, self.base, self.processes = sys.argv[1], peer.free_ports(6), []
        self.sources = itertools.count()
        command = f"{P2POPT} init -n 4 --data sample:heart -o {self.folder} --port-base {self.base}"
        subprocess.run([*command.split(), *options], check=True, stdout=subprocess.DEVNULL)
        self.keys = [peer.read_keys(f"{self.folder}/node-{rank}.cert_secret") for rank in range(4)]
        self.control = f"{self.folder}/control"

    def __enter__(self):
        return self

    def __exit__(self, error, *_):
        has_ended = [process.poll() is not None for process in self.processes]
        for process in self.processes:
            process.kill()
            process.wait()
        if self.processes and (error or any(has_ended)):
            print(self.log())
        assert not any(has_ended), "a node has ended"

    def access(self, rank):
        return ["--swarm", f"{self.folder}/swarm.yaml", "--key", f"{self.folder}/node-{rank}.cert_secret"]

    def start(self, *options, **more):
        """Start node 0, which then waits for the others."""
        with open(f"{self.folder}/log", "w") as log:
            command = [P2POPT, "node", *self.access(0), "--control", self.control, *options]
            self.processes.append(subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, **more))
        wait_until(lambda: "waiting for" in self.log(), "node 0 runs")

    def log(self):
        with open(f"{self.folder}/log") as file:
            return file.read()

    def connect(self, rank, port=None):
        """Connect to node 0 from a new address, since an address may have only one handshake at a time."""
        source = f"127.2.{rank}.{next(self.sources) % 250 + 1}"
        return peer.dial(port or self.base, source).as_client(self.keys[rank], self.keys[0][0])

    def is_refused(self, rank):
        try:
            self.connect(rank).close()
        except ConnectionError as error:
            return str(error) == "refused"
        return False

    def await_invalid_messages(self, neighbour, count):
        """The status lags behind the log, so wait until it has reached the count, which it must not exceed."""

        def counted():
            status = json.loads(subprocess.check_output([P2POPT, "status", "--json", self.control]))
            return status["neighbours"][neighbour]["invalid_messages"]

        wait_until(lambda: counted() >= count, "the invalid messages are counted")
        assert counted() == count

    def change_key(self, rank, keys):
        """Replace a key in the configuration, or remove it if `keys` is None, and let node 0 read it again."""
        path, old = f"{self.folder}/swarm.yaml", z85.encode(self.keys[rank][0]).decode()
        with open(path) as file:
            text = file.read()
        with open(path, "w") as file:
            if keys:
                file.write(text.replace(old, z85.encode(keys[0]).decode()))
            else:
                file.write(re.sub(f' *key: "{re.escape(old)}"\n( *signing-key: .*\n)?', "", text))
        subprocess.run([P2POPT, "admit", self.control], check=True)


def count_open(sockets):
    def is_open(sock):
        sock.setblocking(False)
        try:
            while sock.recv(4096):
                pass
        except OSError as error:
            return isinstance(error, BlockingIOError)
        return False

    return sum(map(is_open, sockets))


def answer_with_zero_key(server, keys):
    connection = Connection(server.accept()[0]).as_server(keys, transient=bytes(32))
    assert connection.sock.recv(1) == b"", "the client has continued the handshake"


def zero_key_at_node():
    with Swarm() as swarm, peer.listen(swarm.base + 1) as server:
        swarm.start()
        for _ in range(3):
            answer_with_zero_key(server, swarm.keys[1])
        assert Connection(server.accept()[0]).as_server(swarm.keys[1]).receive_message()[5] == peer.HELLO


def zero_key_at_status():
    with Swarm() as swarm, peer.listen(swarm.base + 1) as server:
        query = subprocess.Popen([P2POPT, "status", f"tcp://127.0.0.1:{swarm.base + 1}", *swarm.access(0)])
        answer_with_zero_key(server, swarm.keys[1])
        assert query.wait() == 1


def removed_key():
    """Node 0 dials its other absent neighbours at least once a second, which serves as the clock."""
    with Swarm() as swarm, peer.listen(swarm.base + 1) as server:
        swarm.start()
        member = Connection(server.accept()[0]).as_server(swarm.keys[1])
        assert member.is_open()
        swarm.change_key(1, None)
        wait_until(lambda: swarm.is_refused(1), "the key is removed")
        member.close()
        with peer.listen(swarm.base + 3) as clock:
            for _ in range(3):
                clock.accept()[0].close()
        server.setblocking(False)
        try:
            server.accept()
        except BlockingIOError:
            return
        raise AssertionError("the removed key was dialled again")


def replaced_key():
    """The old key keeps sending junk while it is replaced."""
    with Swarm() as swarm, peer.listen(swarm.base + 1) as server:
        swarm.start()
        thief = Connection(server.accept()[0]).as_server(swarm.keys[1])
        thief.send(JUNK)
        wait_until(lambda: "node 1 is quarantined" in swarm.log(), "the junk has arrived")
        keys = peer.key_pair()
        swarm.change_key(1, keys)
        try:
            thief.send(JUNK)
        except OSError:
            pass
        assert Connection(server.accept()[0]).as_server(keys).receive_message()[5] == peer.HELLO
        swarm.keys[1] = keys
        assert swarm.connect(1).is_open()
        swarm.await_invalid_messages(0, STRIKES)
        assert swarm.log().count("is quarantined") == 1


def quarantined_member():
    with Swarm("--max-byzantine", "1") as swarm:
        swarm.start()
        first, second = swarm.connect(3), swarm.connect(3)
        first.send(JUNK)
        wait_until(lambda: "node 3 is quarantined" in swarm.log(), "the junk has arrived")
        wait_until(lambda: swarm.is_refused(3), "its key is refused")
        second.send(JUNK)
        wait_until(lambda: not second.is_open(), "its other connection is closed")
        swarm.await_invalid_messages(2, STRIKES)
        assert swarm.connect(2).is_open()


def member_that_is_no_neighbour():
    """Each hello is refused with a reply."""
    hello = message(peer.HELLO, 2, bytes(5) + b"\1\7release\3\0" + b"9.9" + b"\0\0")
    with Swarm("--topology", "ring") as swarm:
        swarm.start()
        connection, answered = swarm.connect(2), 0
        try:
            while answered < 200000:
                connection.sock.sendall(b"".join(connection.seal(hello) for _ in range(45)))
                for _ in range(45):
                    answered += connection.receive()[5] == peer.REFUSE
        except ConnectionError:
            assert answered >= 1000, f"only {answered} hellos were answered"
            assert swarm.connect(1).is_open()
            return
        raise AssertionError("there is no limit")


def other_release():
    """Such a node may be unable to read numbered frames, but needs a refusal and a hello to name both releases."""
    hello = message(peer.HELLO, 1, bytes(5) + b"\1\7release\3\0" + b"9.9" + b"\0\0", protocol=99)
    with Swarm() as swarm:
        swarm.start()
        connection, kinds = swarm.connect(1), []
        connection.send(hello)
        while len(kinds) < 2:
            frame = connection.receive()
            kinds += [frame[5]] if frame.startswith(b"P2PO") else []
        assert kinds == [peer.REFUSE, peer.HELLO]
        wait_until(lambda: "release differs" in swarm.log(), "the node names the difference")


def member_at_relay():
    """Member 3 runs the relay, and overflows the tunnels of two of node 0's three edges with its own key."""
    port = peer.free_ports(1)
    with peer.listen(port) as relay, Swarm("--max-byzantine", "1", "--host", f"relay://127.0.0.1:{port}") as swarm:
        swarm.start()
        waiting, floods = [], {}
        while len(floods) < 2 or min(floods.values()) < STRIKES:
            connection, request = Connection(relay.accept()[0]), b""
            while not request.endswith(b"\n"):
                request += connection.read(1)
            token, side = request.split()[2], int(request.split()[5], 16)
            if side == 1 or (token not in floods and len(floods) == 2):
                waiting.append(connection)
                continue
            connection.sock.sendall(b"ok\n")
            connection.as_client(swarm.keys[3], swarm.keys[0][0])
            try:
                while True:
                    connection.send(bytes(16000), 1)
            except ConnectionError:
                floods[token] = floods.get(token, 0) + 1
        wait_until(lambda: "too many bytes in transit" in swarm.log(), "the overflow is reported")
        assert not re.search("from node [12] was closed|node [12] is quarantined", swarm.log())


def inherited_socket():
    """A router forwards the configured port to another one, whose socket the node inherits."""
    with Swarm() as swarm, peer.listen(swarm.base + 5) as server:
        server.settimeout(None)
        swarm.start("--listen-fd", str(server.fileno()), pass_fds=[server.fileno()])
        assert swarm.connect(1, swarm.base + 5).is_open()
        oldest = peer.dial(swarm.base + 5, "127.9.9.8").sock  # shows that no timeout has closed the others
        idle = [peer.dial(swarm.base + 5, "127.9.9.9").sock for _ in range(50)]
        wait_until(lambda: count_open(idle) <= 1, "the address has only one connection")
        assert count_open([oldest]) == 1


def abstract_socket():
    """libzmq aborts if it has no descriptor for a local connection."""
    name, files = f"p2popt-test-{os.getpid()}", 256
    with Swarm() as swarm:
        limit = lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
        swarm.start("--listen", f"ipc://@{name}", preexec_fn=limit)
        idle = []
        for _ in range(2 * files):
            idle.append(socket.socket(socket.AF_UNIX))
            idle[-1].connect("\0" + name)
            idle[-1].recv(1)
            if len(idle) % 50 == 0:
                wait_until(lambda: count_open(idle) <= 70, "idle connections are closed")
        assert "strangers who can reach it can keep members out" in swarm.log()


def pyzmq():
    """A ROUTER of another binding receives the node's hello and answers it, with PING commands in between."""
    with Swarm() as swarm, zmq.Context() as context, context.socket(zmq.ROUTER) as router:
        router.curve_server, router.curve_secretkey = True, swarm.keys[1][1]
        router.heartbeat_ivl, router.heartbeat_timeout = 20, 5000
        router.rcvtimeo, router.linger = 1000 * peer.LIMIT, 0
        router.bind(f"tcp://127.0.0.1:{swarm.base + 1}")
        swarm.start()
        identity, hello = router.recv_multipart()
        while not (hello := peer.unwrapped(hello)):
            hello = router.recv_multipart()[1]
        assert hello[:6] == b"P2PO" + bytes([peer.PROTOCOL, peer.HELLO])
        router.send_multipart([identity, JUNK])
        wait_until(lambda: "node 1 is quarantined" in swarm.log(), "the node has decrypted the reply")


globals()[sys.argv[1]]()
