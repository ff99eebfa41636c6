"""Sites in network namespaces, joined by delay_line.c. Site i has the address 10.9.i.2."""
import ctypes
import json
import os
import subprocess
from collections import namedtuple

# Each site has one access line with this rate in bit/s, and a queue of this many bytes, in each direction. The delay
# and the mean jitter are one-way times in seconds.
Profile = namedtuple("Profile", "rate delay jitter loss queue")
PROFILES = {
    "dsl": Profile(1e6, 0.020, 0, 0, 37500),
    "ocean": Profile(20e6, 0.150, 0, 0.005, 750000),
    "cell": Profile(5e6, 0.040, 0.020, 0.02, 187500),
    "radio": Profile(64e3, 0.100, 0, 0, 16000),
}
DELAY_LINE = os.path.abspath("bench/delay_line")
os.environ["PATH"] += ":/usr/sbin:/sbin"

NAT_RULES = """table ip nat {
    chain out { type nat hook postrouting priority 100; oif wan0 masquerade random; }
    chain in { type filter hook input priority 0; iif wan0 drop; }
    chain on { type filter hook forward priority 0; ct state invalid drop; }; }"""


def sh(*commands):
    subprocess.run(" && ".join(commands), shell=True, check=True)


def is_available():
    """Return whether this process may create network namespaces and TUN devices."""
    probe = ["unshare", "--net", "ip", "tuntap", "add", "wan0", "mode", "tun"]
    return os.geteuid() == 0 and subprocess.run(probe, capture_output=True).returncode == 0


def enter(space):
    """Move the calling process into a namespace."""
    with open(f"/run/netns/{space}") as file:
        if ctypes.CDLL(None).setns(file.fileno(), 0) != 0:
            raise OSError(f"cannot enter {space}")


class Network:
    """`congestion` is the congestion control with which connections begin, and `nat` maps a site to the seconds after
    which its router forgets an idle connection."""

    def __init__(self, sites, profile, folder, seed, congestion, nat):
        self.profile, self.folder, self.seed, self.congestion, self.nat = profile, folder, seed, congestion, nat
        self.edges = [f"p2popt-wan-{os.getpid()}-{i}" for i in range(sites)]
        self.hosts = [f"{edge}-lan" if i in nat else edge for i, edge in enumerate(self.edges)]
        self.addresses = [f"10.9.{i}.2" for i in range(sites)]
        self.line, self.statistics = None, {}

    def __enter__(self):
        try:
            self._build()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        if self.line:
            self.statistics = json.loads(self.line.communicate()[0] or "{}")
        for space in {*self.edges, *self.hosts}:
            subprocess.run(f"kill -9 $(ip netns pids {space}); ip netns del {space}", shell=True, capture_output=True)

    def _build(self):
        for space in {*self.edges, *self.hosts}:
            sh(f"ip netns add {space}", f"ip -n {space} link set lo up")
        arguments = [DELAY_LINE, *self.profile, self.seed, self.folder / "packets.pcap", *self.edges]
        self.line = subprocess.Popen(map(str, arguments), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.line.stdout.readline()
        for site in range(len(self.edges)):
            self._connect(site)
        for site, idle in self.nat.items():
            self._add_router(self.edges[site], self.hosts[site], idle)

    def _connect(self, site):
        ip = f"ip -n {self.edges[site]}"
        sh(
            f"{ip} addr flush wan0",
            f"{ip} addr add {self.addresses[site]} dev wan0",
            f"{ip} link set wan0 up",
            f"{ip} route replace 10.9.0.0/16 dev wan0 congctl {self.congestion}",
        )

    def _add_router(self, router, host, idle):
        states = ("established", "unacknowledged", "max_retrans")
        timeouts = " ".join(f"net.netfilter.nf_conntrack_tcp_timeout_{state}={idle}" for state in states)
        sh(
            f"ip -n {router} link add lan type veth peer name wan0 netns {host}",
            f"ip -n {router} addr add 192.168.0.1/24 dev lan",
            f"ip -n {router} link set lan up",
            f"ip -n {host} addr add 192.168.0.2/24 dev wan0",
            f"ip -n {host} link set wan0 up",
            f"ip -n {host} route add 10.9.0.0/16 via 192.168.0.1 congctl {self.congestion}",
            f"ip netns exec {router} nft '{NAT_RULES}'",
            f"ip netns exec {router} sysctl -qw net.ipv4.ip_forward=1 net.netfilter.nf_conntrack_tcp_loose=0 {timeouts}",
        )

    def reset_traffic(self):
        print("reset", file=self.line.stdin, flush=True)

    def down(self, site):
        print("down", site, file=self.line.stdin, flush=True)

    def up(self, site):
        print("up", site, file=self.line.stdin, flush=True)

    def move(self, site):
        """Give the site, or its NAT router, a new public address."""
        network, host = self.addresses[site].rsplit(".", 1)
        self.addresses[site] = f"{network}.{int(host) + 1}"
        self._connect(site)
