"""The battery of regressions.py: compares how two builds solve the problems of battery.txt on simulated nodes."""
import json
import math
import statistics
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path

import numpy as np

DEFAULTS = {"rounds": 3000, "tolerance": "auto", "transport": "sim"}
INEXACT = "approximate", "unchecked"  # the outcomes of successful robust runs and training runs
COSTS = "rounds", "gradients", "bytes"
RATIO_MAX = 1.5  # of one problem's cost; another seed alone exceeds it for a few sensitive problems
MEAN_RATIO_MAX = 1.1  # of the geometric mean over the problems
ERROR_RATIO_MAX = 30  # the error depends strongly on the round in which the last check happens to fall
APPROXIMATE_ERROR_RATIO_MAX = 3  # robust runs and minibatch runs end at an error floor, which varies less
NEGLIGIBLE_ERROR = 1e-5
CPU_SECONDS_MAX = 120  # ends a run that hangs
ROW = "{:<60} {:<13} {:>9} {:>9}" + " {:>9} {:>5}" * len(COSTS) + "  {}"


@dataclass
class Result:
    outcome: str
    error: float = math.nan
    costs: dict = field(default_factory=dict)
    failure: str = ""  # the message of a run that ended without a verdict
    objective: float = math.nan  # only for tabular data

    @property
    def is_solved(self) -> bool:
        return self.outcome in ("converged", "stationary", *INEXACT)


def settings_in(words) -> dict:
    return dict(word.split("=", 1) for word in words if "=" in word)


class UserProblem:
    """A problem that battery_solve.c generates."""

    def __init__(self, family, dim, nodes, seed, *options):
        self.name = "/".join([family, f"{dim}x{nodes}", *options])
        self.family, self.dim, self.seed = family, dim, seed
        self.variants = [option for option in options if "=" not in option]
        self.settings = {"nodes": nodes, "seed": seed} | settings_in(options)

    def command(self, solver, settings: dict) -> list:
        others = [f"{key}={value}" for key, value in settings.items() if key not in ("nodes", "transport")]
        arguments = [self.family, self.dim, settings["nodes"], self.seed, settings["transport"]]
        return [solver.program, *arguments, *self.variants, *others]

    def result(self, output: dict) -> Result:
        return Result(output["outcome"], output["error"], {cost: output[cost] for cost in COSTS})


class TableProblem:
    """A built-in model, which `p2popt run` fits to a sample or to a file of write_tables."""

    def __init__(self, data, model, *options):
        self.name = "/".join(["table", data.removeprefix("sample:"), model.replace("lambda=", ""), *options])
        source = f"csv:label=y,scale=standard:{data}" if data.endswith(".csv") else data
        self.settings = {"nodes": 4, "data": source, "problem": model} | settings_in(options)

    def command(self, solver, settings: dict) -> list:
        options = [f"--{key}={value}" for key, value in settings.items()]
        return [solver.build.tool, "run", "--quiet", "--json", "--threads=1", *options]

    def result(self, output: dict) -> Result:
        """If rows are held out, their loss is the error, because the training loss can hide a bad model."""
        measure = "gap" if output["validation_loss"] is None else "validation_loss"
        error, objective = (math.nan if output[key] is None else output[key] for key in (measure, "objective"))
        costs = {"rounds": output["rounds"], "bytes": output["bytes_per_node"]}
        return Result(output["verdict"]["outcome"], error, costs, objective=objective)


def read_problems() -> list:
    lines = Path(__file__).with_suffix(".txt").read_text().splitlines()
    rows = [line.split() for line in lines if line and not line.startswith("#")]
    return [TableProblem(*row[1:]) if row[0] == "table" else UserProblem(*row) for row in rows]


def write_dense(path: Path, random, columns: int, is_correlated: bool, rows=600, factors=8) -> None:
    """Write noisy binary labels and Gaussian columns. Correlated columns share factors and are not centred."""
    features = random.normal(size=(rows, columns))
    common = random.normal(size=(rows, factors)) @ random.normal(size=(factors, columns)) + 3
    features += is_correlated * common
    scores = (features - features.mean(0)) @ random.normal(size=columns)
    labels = scores / scores.std() + random.normal(size=rows) > 0
    header = ",".join([f"c{k}" for k in range(columns)] + ["y"])
    np.savetxt(path, np.c_[features, labels], fmt="%.4g", delimiter=",", header=header, comments="")


def write_words(path: Path, random, rows=1200, vocabulary=2500, length=15) -> None:
    """Write noisy binary labels and documents whose words follow Zipf's law, in LIBSVM format."""
    weights = random.normal(size=vocabulary)
    documents = [np.unique((vocabulary ** random.random(length)).astype(int)) for _ in range(rows)]
    with path.open("w") as file:
        for words in documents:
            label = 1 if weights[words].sum() + 2 * random.normal() > 0 else -1
            print(label, *(f"{word}:1" for word in words), file=file)


def write_tables(folder: Path) -> None:
    for seed, columns in (1, 150), (2, 200):
        random = np.random.default_rng(seed)
        write_dense(folder / f"easy{seed}.csv", random, columns, is_correlated=False)
        write_dense(folder / f"correlated{seed}.csv", random, columns, is_correlated=True)
        write_words(folder / f"words{seed}.svm", random)


class Solver:
    """One side of the comparison: a build, and settings that override those of the problems."""

    def __init__(self, build, settings: dict, folder: str):
        self.build, self.settings, self.folder = build, settings, folder
        self.program = build.compile(Path(tempfile.mkdtemp(dir=folder)), "battery_solve.c", "battery_operators.c")

    def solve(self, problem) -> Result:
        command = problem.command(self, DEFAULTS | problem.settings | self.settings)
        command = ["prlimit", f"--cpu={CPU_SECONDS_MAX}", *command]
        run = subprocess.run(command, cwd=self.folder, env=self.build.environment, capture_output=True, text=True)
        try:
            return problem.result(json.loads(run.stdout))
        except (ValueError, KeyError):
            return Result("failed", failure=run.stderr.strip().split("\n")[-1] or f"exit status {run.returncode}")


def errors_of(old: Result, new: Result) -> list[float]:
    """If the optimum of a model is unknown, the lower of the two objectives takes its place."""
    best = np.fmin(old.objective, new.objective)
    return [result.objective - best if math.isnan(result.error) else result.error for result in (old, new)]


def ratios_of(old: Result, new: Result) -> dict:
    """Costs are comparable only if both builds have solved the problem."""
    if not (old.is_solved and new.is_solved):
        return {}
    return {cost: new.costs[cost] / before for cost, before in old.costs.items() if before > 0}


def regressions_of(old: Result, new: Result) -> list[str]:
    if new.failure:
        return ["failed"]
    if not old.is_solved:
        return []
    if not new.is_solved:
        return ["lost"]
    found = [f"more {cost}" for cost, ratio in ratios_of(old, new).items() if ratio > RATIO_MAX]
    before, after = errors_of(old, new)
    allowed = APPROXIMATE_ERROR_RATIO_MAX if old.outcome in INEXACT else ERROR_RATIO_MAX
    if after > max(NEGLIGIBLE_ERROR, allowed * before):
        found.append("less accurate")
    return found


def print_row(name: str, old: Result, new: Result) -> None:
    ratios = ratios_of(old, new)
    cells = [f"{error:.1e}" for error in errors_of(old, new)]
    for cost in COSTS:
        cells.append(f"{new.costs[cost]:.0f}" if cost in new.costs else "-")
        cells.append(f"{ratios[cost]:.2f}" if cost in ratios else "-")
    remarks = [regression.upper() for regression in regressions_of(old, new)]
    if old.outcome != new.outcome:
        remarks.append(f"was {old.outcome}")
    if failure := new.failure or old.failure:
        remarks.append(failure)
    print(ROW.format(name, new.outcome, *cells, ", ".join(remarks)).rstrip(), flush=True)


def summarise(results: dict) -> list[str]:
    """Print the totals of the old and new results for each name, and return all regressions."""
    marked = [f"{name} ({regression})" for name, pair in results.items() for regression in regressions_of(*pair)]
    before, after = (sum(result.is_solved for result in side) for side in zip(*results.values()))
    print(f"\nsolved: {after} of {len(results)}, against {before} with the old build")
    all_ratios = {name: ratios_of(*pair) for name, pair in results.items()}
    for cost in COSTS:
        if ratios := {name: row[cost] for name, row in all_ratios.items() if cost in row}:
            mean, median = statistics.geometric_mean(ratios.values()), statistics.median(ratios.values())
            worst = max(ratios, key=ratios.get)
            print(f"{cost}: geometric mean {mean:.2f}, median {median:.2f}, worst {ratios[worst]:.2f} ({worst})")
            if mean > MEAN_RATIO_MAX:
                marked.append(f"geometric mean (more {cost})")
    return marked


def compare(problems: list, builds: list, settings: list[dict]) -> list[str]:
    """Print the comparison of the old and the new build, each with its settings, and return the regressions."""
    headings = [heading for cost in COSTS for heading in (cost, "ratio")]
    print(ROW.format("problem", "outcome", "old error", "new error", *headings, "").rstrip())
    results = {}
    with tempfile.TemporaryDirectory() as folder, ThreadPoolExecutor(len(builds)) as pool:
        write_tables(Path(folder))
        solvers = [Solver(build, own, folder) for build, own in zip(builds, settings)]
        for problem in problems:
            results[problem.name] = list(pool.map(lambda solver: solver.solve(problem), solvers))
            print_row(problem.name, *results[problem.name])
    return summarise(results)
