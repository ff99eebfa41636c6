#!/usr/bin/env python3
"""Compares two builds by the rounds, traffic, peak memory and CPU time of a few large runs or, with --battery, by the
outcome, error, rounds, gradients and traffic on many small problems; see bench/README.md.
"Earlier releases" in CONTRIBUTING.md shows how to build an old release.

Exits with status 1 if a run fails or a regression is marked.
"""
import argparse
import fnmatch
import json
import os
import re
import shlex
import statistics
import sys
import tempfile
from dataclasses import dataclass, field, replace
from pathlib import Path

HERE = Path(__file__).resolve().parent
TREE = HERE.parents[1]
sys.path.append(str(TREE / "bench/problems"))

import battery
from large_problems import PROBLEMS, Problem
from process_cost import measure

ALLOWED_RATIO = 1.1
REPEATS = 3
MIN_ROWS = 1000  # of a shrunken problem, so that every class occurs and the honest nodes have similar data
ROW = "{:<12} {:<21} {:>10} {:>10} {:>6} {:>7}  {}"


class Build:
    """The command, headers, library and Python package of a build directory or an installation prefix."""

    def __init__(self, name: str):
        root = Path(name).resolve()
        if (root / ".libs/libp2popt.so").exists():
            source = Path(re.search(r"^abs_top_srcdir = (.*)", (root / "Makefile").read_text(), re.M)[1])
            self.tool, self.include, self.library = root / "p2popt", source / "include", root / ".libs/libp2popt.so"
            packages = [source / "python", root / "python"]
        else:
            self.tool, self.include = root / "bin/p2popt", root / "include"
            self.library = next(root.glob("lib*/**/libp2popt.so"), None)
            packages = [path.parent for path in root.glob("**/*-packages/p2popt")] if self.library else []
        if not (packages and self.tool.exists()):
            raise argparse.ArgumentTypeError(
                f"{name}: expected a build directory or a prefix with the command, the library and the Python package"
            )
        self.environment = os.environ | {
            "LD_LIBRARY_PATH": os.pathsep.join(
                filter(None, [str(self.library.parent), os.getenv("LD_LIBRARY_PATH")])
            ),
            "P2POPT_LIBRARY": str(self.library),
            "PYTHONPATH": os.pathsep.join(map(str, packages)),
            "OPENBLAS_NUM_THREADS": "1",  # idle BLAS threads spin, which would count as CPU time
            "P2POPT_DATADIR": os.pathsep.join([str(TREE / "share"), str(TREE)]),
        }

    def compile(self, folder: Path, *sources: str) -> Path:
        """Compile C files of bench/ against this build, and return the program."""
        compiler, program = shlex.split(os.getenv("CC", "cc")), folder / "solve"
        paths = [HERE / source for source in sources]
        measure(*compiler, "-O2", "-I", self.include, "-I", HERE, *paths, self.library, "-lm", "-o", program)
        return program


# Each of the next four functions describes a kind of run. It returns a function that prepares the run for a build in
# an empty folder, with the problem size divided by `shrink`, and returns the command line.


def fit(problem: Problem, options: str):
    def prepare(build, folder, shrink):
        sized = replace(problem)
        sized.shrink(shrink)
        sized.rows = max(sized.rows, MIN_ROWS)
        return [build.tool, "run", "--json", "-q", *sized.options(sized.write(folder)), *options.split()]

    return prepare


def game(dim: int, options: str):
    def prepare(build, folder, shrink):
        problem = f"quadratic-game:dim={2 * (dim // 2 // shrink)}"
        return [build.tool, "run", "--json", "-q", "--problem", problem, *options.split()]

    return prepare


def user_defined(dim: int, bounds: str):
    def prepare(build, folder, shrink):
        return [build.compile(folder, "regressions_solve.c"), dim // shrink, bounds]

    return prepare


def training_loop(dim: int, rounds: int, method: str, compressor: str):
    def prepare(build, folder, shrink):
        return [sys.executable, "-B", HERE / "regressions_loop.py", dim // shrink, rounds, method, compressor]

    return prepare


@dataclass
class Run:
    prepare: callable
    must_converge: bool = True
    limits: dict = field(default_factory=dict)  # upper limits on members of the run's JSON output


DENSE = replace(PROBLEMS["dense"], rows=20_000)
ATTACKED = "--transport sim --nodes 7 --shard shuffled --attack sign-flip@6 --max-byzantine 1"
RUNS = {
    "dense": Run(fit(DENSE, "--nodes 4")),
    "sparse": Run(fit(replace(PROBLEMS["text"], rows=5000, features=20_000), "--nodes 4")),
    "softmax": Run(fit(replace(PROBLEMS["softmax"], rows=2000, features=2000), "--nodes 4")),
    "sgd": Run(fit(DENSE, "--transport sim --nodes 4 --batch 64 --rounds 1000"), must_converge=False),
    "vi": Run(game(1000, "--transport sim --nodes 4")),
    "robust": Run(fit(replace(DENSE, rows=10_000, features=50), ATTACKED), must_converge=False),
    "unbounded": Run(user_defined(30_000, "unbounded")),
    "bounded": Run(user_defined(100_000, "bounded"), limits={"total / callback CPU": 15}),
    "loop": Run(
        training_loop(200_000, 400, "dgd:step=0.1", "identity"), must_converge=False, limits={"late / early CPU": 1.5}
    ),
    "long-vector": Run(training_loop(2_000_000, 20, "choco:step=0.1", "topk:k=1%"), must_converge=False),
}


def run_once(name: str, build: Build, command: list) -> dict:
    cost, output = measure(*command, env=build.environment)
    result = json.loads(output)
    if RUNS[name].must_converge and result["verdict"]["outcome"] not in ("converged", "stationary"):
        sys.exit(f"{name} ended as '{result['verdict']['outcome']}' with {build.library}, but should converge")
    return {
        "rounds": result["rounds"],
        "MB sent per node": result["bytes_per_node"] / 1e6,
        "peak memory, MB": cost.peak / 1e6,
        "CPU seconds": cost.seconds,
        **{quantity: result[quantity] for quantity in RUNS[name].limits},
    }


def sample(name: str, builds: list[Build], repeats: int, shrink: int) -> list[list[dict]]:
    """Return the measurements of each build. The order old, new, new, old, ... cancels a trend in the load."""
    samples = [[] for _ in builds]
    with tempfile.TemporaryDirectory() as folder:
        commands = [RUNS[name].prepare(build, Path(tempfile.mkdtemp(dir=folder)), shrink) for build in builds]
        turns = list(zip(builds, commands, samples))
        for _ in range(repeats):
            for build, command, measurements in turns:
                measurements.append(run_once(name, build, command))
            turns.reverse()
    return samples


def report(name: str, quantity: str, old: list, new: list) -> bool:
    """Print one row, and return whether it is marked."""
    estimate = min if quantity == "CPU seconds" else statistics.median  # interference can only add time
    before, after = estimate(old), estimate(new)
    spread = max((max(values) - min(values)) / estimate(values) for values in (old, new))
    if limit := RUNS[name].limits.get(quantity):
        is_marked = after > limit
        remark = f"ABOVE THE LIMIT OF {limit}" if is_marked else f"limit {limit}"
    else:
        is_marked = after > ALLOWED_RATIO * before
        remark = "REGRESSION" if is_marked else ""
    cells = f"{before:.4g}", f"{after:.4g}", f"{after / before:.2f}", f"{spread:.0%}" if len(old) > 1 else ""
    print(ROW.format(name, quantity, *cells, remark).rstrip(), flush=True)
    return is_marked


def compare_costs(names: list[str], builds: list[Build], repeats: int, shrink: int) -> list[str]:
    """Print the comparison of the large runs, and return the regressions."""
    marked = []
    print(ROW.format("run", "quantity", "old", "new", "ratio", "spread", "").rstrip())
    for name in names:
        old, new = sample(name, builds, repeats, shrink)
        for quantity in old[0]:
            if report(name, quantity, [row[quantity] for row in old], [row[quantity] for row in new]):
                marked.append(f"{name} ({quantity})")
    return marked


def count(text: str) -> int:
    if not (text.isdecimal() and 1 <= int(text) <= 100):
        raise argparse.ArgumentTypeError(f"{text}: expected a number from 1 to 100")
    return int(text)


def setting(text: str) -> list[str]:
    if "=" not in text:
        raise argparse.ArgumentTypeError(f"{text}: expected KEY=VALUE")
    return text.split("=", 1)


def make_parser():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("old", type=Build, help="build directory or installation prefix of the baseline")
    parser.add_argument("new", type=Build, help="the same for the build under test")
    parser.add_argument("runs", nargs="*", default=["*"], help="names or shell patterns of runs (default: all)")
    parser.add_argument("--skip", action="append", default=[], metavar="PATTERN", help="omit the matching runs")
    group = parser.add_argument_group("large runs", ", ".join(RUNS))
    group.add_argument("--repeats", type=count, metavar="N", help=f"repeats of each run (default: {REPEATS})")
    group.add_argument("--shrink", type=count, metavar="N", help="divide the sizes by N, to test the script")
    group = parser.add_argument_group("battery")
    group.add_argument("--battery", action="store_true", help="solve the problems of battery.txt instead")
    for option, target in ("--set", "both builds"), ("--set-old", "the old build"), ("--set-new", "the new build"):
        group.add_argument(
            option, type=setting, action="append", default=[], metavar="KEY=VALUE", help=f"a setting for {target}"
        )
    return parser


def select(parser, arguments, names) -> list[str]:
    def matching(patterns):
        for pattern in patterns:
            if not fnmatch.filter(names, pattern):
                parser.error(f"no run matches {pattern}: expected one of {', '.join(names)}")
        return {name for pattern in patterns for name in fnmatch.filter(names, pattern)}

    selected = matching(arguments.runs) - matching(arguments.skip)
    if not selected:
        parser.error("--skip omits all selected runs")
    return [name for name in names if name in selected]


def main() -> int:
    parser = make_parser()
    arguments = parser.parse_intermixed_args()
    builds = [arguments.old, arguments.new]
    settings = [dict(arguments.set + own) for own in (arguments.set_old, arguments.set_new)]
    if arguments.battery:
        if arguments.repeats or arguments.shrink:
            parser.error("--repeats and --shrink do not apply to --battery")
        problems = {problem.name: problem for problem in battery.read_problems()}
        marked = battery.compare([problems[name] for name in select(parser, arguments, problems)], builds, settings)
    else:
        if any(settings):
            parser.error("--set, --set-old and --set-new require --battery")
        names = select(parser, arguments, RUNS)
        marked = compare_costs(names, builds, arguments.repeats or REPEATS, arguments.shrink or 1)
    print("\nMarked: " + ", ".join(marked) if marked else "\nNo regressions.")
    return 1 if marked else 0


if __name__ == "__main__":
    sys.exit(main())
