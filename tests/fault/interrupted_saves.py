"""Interrupts one kind of save at each system call that changes a file. Usage: interrupted_saves.py KIND

The folder "out" starts with the files of an earlier save. After the fault, a command reads from it. The folder must
then have all the old files or all the new ones, with their modes, and nothing else.
"""

import dataclasses
import itertools
import os
import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

TRAIN = "p2popt run -n 2 --transport sim -d sample:heart --rounds 3 --tolerance 0 -q -f -o out"
NETWORK = TRAIN + " -p mlp:hidden=64"  # its arrays need several writes
PREDICT = "p2popt predict -m out sample:heart"
INIT = "p2popt init -n 2 -d sample:heart -f -o out"
NODE = "p2popt node --swarm swarm/swarm.yaml --output out"
CHECKPOINT = "p2popt run -n 1 --transport sim -p quadratic:dim=200 --method dgd --tolerance 0 -q --checkpoint out --resume=auto"
SIGNING_KEY = "p2popt keygen --signing out/a.cert"
PYTHON = 'python -c \'import p2popt; p2popt.load_model("new").save("out/model.json")\''


@dataclasses.dataclass
class Kind:
    prepare: list[str]
    save: str
    read: str
    is_random: bool = False  # the new files differ from run to run


KINDS = {
    "network": Kind([TRAIN], NETWORK, PREDICT),
    "regression": Kind([NETWORK], TRAIN + " --rounds 2", PREDICT),
    "reference": Kind([TRAIN], "p2popt reference -p logistic -d sample:heart -f -o out", PREDICT),
    "node": Kind(
        [
            NETWORK,
            "p2popt init -n 1 -d sample:heart --rounds 2 --tolerance 0 -o swarm",
            "sed -i s,tcp://.*:,ipc://, swarm/swarm.yaml",
        ],
        NODE,
        PREDICT,
    ),
    "checkpoint": Kind([CHECKPOINT + " --rounds 20"], CHECKPOINT + " --rounds 21", CHECKPOINT + " --rounds 20"),
    "predictions": Kind([TRAIN, PREDICT + " -o out/p.csv", NETWORK], PREDICT + " -f -o out/p.csv", PREDICT),
    "init": Kind(
        [INIT], INIT + " --seed 2", "p2popt node --swarm out/swarm.yaml --key out/node-1.cert --dry-run", True
    ),
    "keygen": Kind([], "p2popt keygen out/a.cert", SIGNING_KEY, True),
    "keygen-force": Kind(["p2popt keygen out/a.cert"], "p2popt keygen -f out/a.cert", SIGNING_KEY, True),
    "keygen-rotate": Kind(
        ["p2popt keygen out/a.cert", "p2popt keygen --rotate out/a.cert"],
        "p2popt keygen --rotate out/a.cert",
        SIGNING_KEY,
        True,
    ),
    "plot": Kind(
        [TRAIN, "p2popt plot out -o out/p.svg --script out/p.gp", NETWORK],
        "p2popt plot out -f -o out/p.svg --script out/p.gp",
        PREDICT,
    ),
    "graph": Kind(
        [TRAIN, "p2popt topology draw -n 3 ring -o out/g.svg"],
        "p2popt topology draw -n 9 ring -f -o out/g.svg",
        PREDICT,
    ),
    "python": Kind([NETWORK + " --seed 2", "mv out new", NETWORK], PYTHON, PREDICT),
}
# A killed run leaves these two until the next run in the folder.
OF_A_RUN = re.compile(r"\.jsonl\.part$|^\.p2popt-lock$")


def run(command, *fault):
    program, *words = shlex.split(command)
    program = {"p2popt": os.environ["P2POPT"], "python": sys.executable}.get(program, program)
    wrapper = ["../fault_at_call", *map(str, fault)] if fault else []
    return subprocess.run([*wrapper, program, *words], capture_output=True, text=True, timeout=120)


def contents(file):
    """A history contains times, so only its lines are counted."""
    return b"\n" * file.read_bytes().count(b"\n") if file.suffix == ".jsonl" else file.read_bytes()


def state():
    """Maps each name in the folder to its mode and contents. An empty folder for earlier results does no harm."""
    paths = (path for path in Path("out").rglob("*") if path.is_file() or path.name.startswith("."))
    return {str(p.relative_to("out")): (p.stat().st_mode, contents(p) if p.is_file() else b"") for p in paths}


def restore():
    shutil.rmtree("out")
    shutil.copytree("old", "out")


def outline(files, old):
    """Says of random files only whether they have changed, and whether they are complete."""
    return {name: (mode, len(text), old.get(name) == (mode, text)) for name, (mode, text) in files.items()}


class Trial:
    def __init__(self, name):
        self.name, self.kind = name, KINDS[name]
        os.makedirs(f"{name}/out")
        os.chdir(name)
        for command in self.kind.prepare:
            result = run(command)
            assert result.returncode == 0, (command, result.stderr)
        for file in Path("out").iterdir():
            file.chmod(0o600 if file.name.endswith("_secret") else 0o640)
        shutil.copytree("out", "old")
        self.old = state()
        result = run(self.kind.save)
        assert result.returncode == 0, result.stderr
        self.new = state()
        assert self.new != self.old and not any(name.startswith(".") for name in self.new)
        assert all(self.new[name][0] == self.old[name][0] for name in self.old.keys() & self.new.keys()), "a mode"

    def is_new(self, files):
        if self.kind.is_random:
            return outline(files, self.old) == outline(self.new, self.old)
        return files == self.new

    def is_whole(self, files, has_failed):
        """Returns true for the old and the new files, and for the three states in between that lose nothing."""
        if files == self.old or self.is_new(files):
            return True
        if self.name == "checkpoint":  # the previous checkpoint is replaced first
            return files == self.old | {"node-0.checkpoint.previous": self.old["node-0.checkpoint"]}
        if has_failed and files == {name: file for name, file in self.new.items() if name not in self.history()}:
            return True  # a history that does not fit on the disk does not cost the model
        copies = {name: file for name, file in self.new.items() if name.startswith("earlier-")}
        return files == self.old | copies

    def history(self):
        return {"node-0.jsonl" if self.name == "node" else "run.jsonl"}

    def interrupt(self, fault, number):
        """Returns the name of the interrupted call, or None if the command makes fewer calls."""
        restore()
        result = run(self.kind.save, fault, number)
        reached = re.search(r"^reached (\w+)$", result.stderr, re.M)
        if reached is None:
            return None
        where = f"{fault} at call {number} ({reached[1]}), status {result.returncode}: {result.stderr}"
        read = run(self.kind.read)
        if os.path.exists("out/earlier-1"):
            run(PREDICT.replace("out", "out/earlier-1"))
        files = {name: file for name, file in state().items() if fault != "kill" or not OF_A_RUN.search(name)}
        assert self.is_whole(files, result.returncode == 1), (where, outline(files, self.old))
        assert read.returncode == 0 or not files, (where, read.stderr)
        if fault == "kill":
            assert result.returncode == 137, where
        elif self.name == "checkpoint":  # the run goes on without it
            assert self.is_new(files) or "no checkpoint" in result.stderr or result.returncode == 1, where
        else:
            assert result.returncode == 1 or (result.returncode == 0 and self.is_new(files)), where
            assert result.returncode == 1 or reached[1] != "write", where
        if files.keys() != state().keys():
            assert run(self.kind.save).returncode == 0 and not any(map(OF_A_RUN.search, state())), where
        return reached[1]


def main():
    trial = Trial(sys.argv[1])
    for fault in "kill", "full", "once":
        calls = list(itertools.takewhile(bool, (trial.interrupt(fault, number) for number in itertools.count(1))))
        assert {"write", "fsync", "rename"} <= set(calls), calls
        print(f"{fault}: {len(calls)} calls")


main()
