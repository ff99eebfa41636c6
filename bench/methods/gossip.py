"""Bytes and hops of acold, of tree-lbfgs and of the uncompressed gossip methods, until the bound on f - f* is 1e-10.

Usage: gossip.py P2POPT [--quick | DATA | link]...

Eight nodes form a ring, and the rows are sorted by label. The yardstick is the best of opapc, nids and msda after
tuning. `link` needs root. It runs on real sockets in network namespaces, and its yardstick is the simulated time.
--quick uses one easy problem. It only shows that the benchmark runs.
"""

import json
import os
import re
import subprocess
import sys
from typing import NamedTuple

PROBLEMS = {
    "breast-cancer": "logistic:lambda=1e-3",
    "spam": "ridge:lambda=1e-5",
    "a9a": "logistic:lambda=1e-3",
    "digits": "softmax:lambda=1e-3",
    "grants": "logistic:lambda=1e-4",
}
LATENCY = 0.01  # without a limit on the rate, the simulated time counts hops
LINK_KBIT = 1000
HESSIAN_MAX = 200  # parameters, as for --method auto
MSDA_MAX = 30  # parameters; msda needs hundreds of gradients per round
CHANGES = [
    ("step", lambda step: 2 * step),
    ("hops", lambda hops: hops + 1),
    ("hops", lambda hops: max(1, hops - 1)),
    ("mu", lambda mu: 2 * mu),
    ("step", lambda step: 1.4 * step),
]


class Run(NamedTuple):
    method: str
    options: dict
    rounds: int
    kilobytes: float
    seconds: float
    dimension: int


def task(data):
    return ["--data", f"sample:{data}", "--problem", PROBLEMS[data], "--shard", "by-label"]


def spec(method, options):
    return ":".join(filter(None, [method, ",".join(f"{key}={value:.6g}" for key, value in options.items())]))


def simulate(data, method, options, *more, rounds=20000, links=f"latency={LATENCY}"):
    """Returns None if the run does not reach the tolerance."""
    command = [P2POPT, "run", "--nodes", "8", "--topology", "ring", "--tolerance", "1e-10", *task(data), *more]
    command += ["--method", spec(method, options), "--rounds", str(rounds), "--transport", f"sim:{links}"]
    command += ["--optimum", "none", "--report-every", str(rounds), "--quiet", "--json"]
    result = json.loads(subprocess.run(command, capture_output=True, text=True).stdout)
    if not result["verdict"]["success"]:
        return None
    used = {key: float(value) for key, value in re.findall(r"(step|mu|hops)=([^,]+)", result["parameters"])}
    return Run(
        method,
        used,
        result["rounds"],
        result["bytes_per_node"] / 1e3,
        result["virtual_rounds_seconds"],
        result["dimension"],
    )


def tune(data, best):
    """Repeat each change while it saves bytes. The values may exceed the bounds of the theory."""
    for key, change in CHANGES:
        while key in best.options and change(best.options[key]) != best.options[key]:
            options = {**best.options, key: change(best.options[key])}
            rounds = best.rounds * best.options.get("hops", 1) / options.get("hops", 1)
            run = simulate(data, best.method, options, rounds=int(rounds))
            if run is None or run.kilobytes >= best.kilobytes:
                break
            best = run
    return best


def rivals(data, opapc):
    """A rival must reach the tolerance within the hops of opapc. It also tries the tuned values of opapc."""
    hops = int(opapc.rounds * opapc.options["hops"])
    yield simulate(data, "nids", {}, rounds=hops)
    yield simulate(data, "nids", {"step": opapc.options["step"] / 2}, rounds=hops)
    if opapc.dimension <= MSDA_MAX:
        yield simulate(data, "msda", {"mu": opapc.options["mu"]}, rounds=opapc.rounds)


def row(*cells):
    print("row", "gossip", *cells, sep="\t", flush=True)


def compare(data):
    acold, opapc = (simulate(data, method, {}) for method in ("acold", "opapc"))
    ours, theirs = tune(data, acold), tune(data, opapc)
    best = min([theirs, *(tune(data, run) for run in rivals(data, theirs) if run)], key=lambda run: run.kilobytes)
    in_floats = simulate(data, best.method, best.options, "--dtype", "f32", rounds=2 * best.rounds)
    newton = simulate(data, "newton-tracking", {}, rounds=200) if best.dimension <= HESSIAN_MAX else None
    runs = {
        "acold, automatic": acold,
        "acold, tuned": ours,
        "acold, tuned, uncompressed": simulate(data, "acold", ours.options, "--compressor", "identity"),
        "opapc, automatic": opapc,
        f"{best.method}, tuned, f32": in_floats,
        "newton-tracking": newton,
        "tree-lbfgs": simulate(data, "tree-lbfgs", {}),
    }
    print("note", data, f"{spec('acold', ours.options)} against {spec(best.method, best.options)}", sep="\t")
    for name, run in runs.items():
        if run is not None:
            row(name, data, f"{run.kilobytes:.1f}", "kB", f"{best.kilobytes:.1f}")
            row(name, data, round(run.seconds / LATENCY), "hops", round(best.seconds / LATENCY))


def on_a_link(data):
    """The two links of a site share one line, in the namespaces and in the simulator."""
    script = os.path.join(os.path.dirname(__file__), "../network/slow-links.sh")
    environment = dict(os.environ, P2POPT=P2POPT, RATE=f"{LINK_KBIT}kbit")
    for method in "acold", "opapc", "tree-lbfgs":
        command = [script, *task(data), "--method", method]
        real = subprocess.run(command, env=environment, capture_output=True, text=True)
        if real.returncode != 0:
            sys.exit(f"gossip.py: slow-links.sh has failed: {real.stdout}{real.stderr}")
        simulated = simulate(data, method, {}, links=f"line={LINK_KBIT * 1000 // 8}")
        seconds = real.stdout.splitlines()[-1].split()[0]
        row(f"{method}, real lines of {LINK_KBIT} kbit/s", data, seconds, "s", f"{simulated.seconds:.1f}")


if __name__ == "__main__":
    P2POPT = os.path.abspath(sys.argv[1]) if len(sys.argv) > 1 else sys.exit(__doc__)
    if quick := "--quick" in sys.argv:
        PROBLEMS = {"heart": "logistic:lambda=0.1"}
    for part in [word for word in sys.argv[2:] if word != "--quick"] or [*PROBLEMS, "link"]:
        if part != "link":
            compare(part)
        elif os.geteuid() == 0:
            on_a_link("heart" if quick else "digits")
        else:
            print("note", "gossip", "the run on real sockets needs root", sep="\t")
