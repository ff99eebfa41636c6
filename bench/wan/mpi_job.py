"""Runs lbfgs.py under Open MPI, with one rank in each site.

mpirun starts the ranks across the emulated network, and they then wait on a Unix socket until the clock starts. MPI is
therefore not charged for its launch, although it is for opening the TCP connections between the ranks.
"""
import contextlib
import json
import os
import pickle
import socket
import subprocess
import sys
import time
from pathlib import Path

import lbfgs

# Replaces ssh. The sites need their own host names, or Open MPI would take them for one machine.
AGENT = """#!/bin/sh
site=$(echo "$1" | cut -d. -f3)
shift
exec ip netns exec {prefix}$site unshare --uts sh -c "hostname site$site && $*"
"""


@contextlib.contextmanager
def launched(network, options, problem):
    folder, sites = network.folder, len(network.hosts)
    (folder / "job").write_bytes(pickle.dumps((options, problem)))
    (folder / "agent").write_text(AGENT.format(prefix=network.hosts[0].removesuffix("0")))
    (folder / "agent").chmod(0o755)
    parameters = {
        "plm_rsh_agent": folder / "agent",
        "plm_rsh_no_tree_spawn": 1,
        "orte_tmpdir_base": folder,
        "pml": "ob1",
        "btl": "tcp,self",
        "btl_tcp_if_include": "wan0",
        "coll_libnbc_iallreduce_algorithm": "recursive_doubling",  # has the fewest hops
    }
    command = ["ip", "netns", "exec", network.hosts[0], "mpirun", "--allow-run-as-root", "--bind-to", "none"]
    command += [str(word) for pair in parameters.items() for word in ("--mca", *pair)]
    command += ["--host", ",".join(network.addresses), sys.executable, "-B", __file__, str(folder)]
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=sys.stderr) as mpirun:
        try:
            while not all((folder / f"rank-{site}").exists() for site in range(sites)):
                if mpirun.poll() is not None:
                    raise RuntimeError(f"mpirun has exited with status {mpirun.returncode}")
                time.sleep(0.1)
            network.reset_traffic()
            yield
        finally:
            mpirun.kill()  # it may not reach a site; the other processes end with their namespaces


def run_site(folder, site):
    """Start the waiting rank of this site, and return its report."""
    with socket.socket(socket.AF_UNIX) as link:
        link.connect(str(folder / f"rank-{site}"))
        return json.loads(link.makefile().read())


def main(folder):
    from mpi4py import MPI

    options, problem = pickle.loads((folder / "job").read_bytes())
    rank, server = MPI.COMM_WORLD.rank, socket.socket(socket.AF_UNIX)
    server.bind(str(folder / f"unready-{rank}"))
    server.listen()
    os.rename(folder / f"unready-{rank}", folder / f"rank-{rank}")
    with server.accept()[0] as link:
        link.sendall(json.dumps(lbfgs.solve(lbfgs.mpi, rank, options, problem, folder)).encode())


if __name__ == "__main__":
    main(Path(sys.argv[1]))
