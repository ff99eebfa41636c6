"""Prints the rows of `make bench BENCH=torch`.

Usage: torch_bench.py [--quick] [PART]...   Parts: link, size, slow-node, adam, adam-costs (default: these five),
ten-million, costs, compressors.
--quick takes a few steps of each training. It only shows that the benchmark runs.
"""

import logging
import statistics
import sys

import torch_adam
import torch_compressors
import torch_costs
import torch_links
import torch_slow_node
import torch_training

QUICK = "--quick" in sys.argv
SUMS = ["identity", "powersgd:rank=4", "maxnorm", "clt"]
MESSAGES = ["identity", "qinf:bits=4", "topk:k=1%", "sign"]
MEMORY_CASES = [
    *(("sgd", "complete", c) for c in [*MESSAGES, "ef14(topk:k=1%+qinf:bits=4)"]),
    *(("sgd", "ring", c) for c in SUMS),
    *(("sgd", "star", c) for c in MESSAGES),
    *((method, "ring", c) for method in ("choco", "cold") for c in [*MESSAGES, "randk:k=10%"]),
    *((method, "complete", c) for method in ("diloco", "streaming-diloco") for c in MESSAGES),
    ("diloco:outer=(muon:beta=0.6),outer-step=1", "complete", "topk:k=27%+sign"),
    ("sparseloco", "complete", "auto"),
    ("noloco", "complete", "auto"),
    ("dgd", "ring", "identity"),
]


def row(name, size, value, unit, yardstick=0):
    print("row", "torch", name, size, f"{value:.6g}", unit, f"{yardstick:.6g}", 0, sep="\t", flush=True)


def progress(*words):
    print(*words, sep=", ", file=sys.stderr)


# ---- a CNN on loopback and at 50 Mbit/s

DDP = torch_training.Setting("DDP")
COMPRESSED = [
    torch_training.Setting("PowerSGD", rank=1),
    torch_training.Setting("PowerSGD", rank=4),
    torch_training.Setting("p2popt"),
    torch_training.Setting("p2popt", compressor="qinf:bits=3,round=near"),
]
ACCURACY_MARGIN = 0.5  # points below DDP


def on_loopback(data, steps):
    """Return the mean accuracies. The systems take turns, so that other load affects all of them."""
    results = {setting: [] for setting in [DDP, *COMPRESSED]}
    for seed in [1] if QUICK else [1, 2, 3]:
        for setting, figures in results.items():
            figures.append(torch_training.measure(setting, seed, *data, steps))
            progress("loopback", f"seed {seed}", setting, "%.1f s, %.1f CPU s, %.2f %%" % figures[-1])
    means = {setting: [statistics.mean(column) for column in zip(*figures)] for setting, figures in results.items()}
    for column, (figure, unit) in enumerate([("time", "s"), ("CPU time", "s"), ("accuracy", "%")]):
        for setting in means:
            row(f"{setting}, {figure}", "loopback", means[setting][column], unit, means[DDP][column])
    return {setting: figures[2] for setting, figures in means.items()}


def link():
    """The yardstick is the fastest PowerSGD with the accuracy of DDP, or else the most accurate one."""
    data, steps = torch_training.read_pictures(), 4 if QUICK else torch_training.STEPS
    torch_links.unlimited()
    accuracy = on_loopback(data, steps)
    torch_links.shared(50_000_000)
    few = max(2, steps // 30)  # DDP only waits for the link
    seconds = {DDP: torch_training.measure(DDP, 1, *data, few)[0] * steps / few}
    seconds.update((setting, torch_training.measure(setting, 1, *data, steps)[0]) for setting in COMPRESSED)
    rivals = [setting for setting in COMPRESSED if setting.rank]
    needed = min(accuracy[DDP] - ACCURACY_MARGIN, max(accuracy[rival] for rival in rivals))
    yardstick = min(seconds[rival] for rival in rivals if accuracy[rival] >= needed)
    for setting, value in seconds.items():
        row(f"{setting}, time", "50 Mbit/s", value, "s", yardstick)


def size():
    """The yardstick of the traffic is the swarm of four nodes. That of the memory is DDP."""
    data, steps = torch_training.read_pictures(), 2 if QUICK else 60
    sent = {n: torch_training.bytes_of_a_step(n, *data, steps) for n in ([2, 4] if QUICK else [2, 4, 8, 16])}
    for nodes, value in sent.items():
        row("p2popt, sent by a node in a step", f"{nodes} nodes", value / 1000, "kB", sent[4] / 1000)
    widths = range(16, 20) if QUICK else torch_costs.WIDTHS
    peaks = {s: torch_training.bytes_of_a_parameter(s, widths) for s in (DDP, torch_training.Setting("p2popt"))}
    for setting, value in peaks.items():
        row(f"{setting}, peak memory of a parameter", "65 MB", value, "B", peaks[DDP])


# ---- one slow node


def slow_node():
    """The yardstick of the steps is the swarm without a slow node. That of the loss is the swarm that waits."""
    tables, held_out = torch_slow_node.read_tables()
    rates, seconds = ([0.01], 0.8) if QUICK else (torch_slow_node.RATES, torch_slow_node.SECONDS)
    steps, slower = torch_slow_node.LOCAL_STEPS, torch_slow_node.SLOWER
    systems = {"fixed steps": steps, "fixed time": f"{steps * torch_slow_node.STEP}s", "DDP": None}
    fast = torch_slow_node.measure(tables["similar data"], held_out, rates[0], steps, 1, seconds)[1]
    for data, table in tables.items():
        best = {
            name: min(torch_slow_node.measure(table, held_out, rate, every, slower, seconds) for rate in rates)
            for name, every in systems.items()
        }
        for name, (loss, speed, busy) in best.items():
            row(f"slow node, {name}, loss", data, loss, "nat", best["fixed steps"][0])
            row(f"slow node, {name}, steps", data, speed, "1/s", fast)
            row(f"slow node, {name}, computing", data, 100 * busy, "%")


# ---- gossip with AdamW


def adam():
    """All systems get the best rate of pooled AdamW, which is the yardstick. DataParallel has no graph."""
    steps, seeds = (4, [1]) if QUICK else (torch_adam.STEPS, [1, 2, 3])
    cases = {("pooled", "1 node"): (), ("DataParallel, sorted", "8 nodes"): (True, 8)}
    for graph, swarm in torch_adam.GRAPHS.items():
        cases.update({("gossip, shuffled", graph): (False, *swarm), ("gossip, sorted", graph): (True, *swarm)})
    for task, make in torch_adam.TASKS.items():
        rate, pooled = max(torch_adam.RATES, key=lambda rate: torch_adam.measure("pooled", make, rate, steps, 0)), 0
        for (name, graph), swarm in cases.items():
            results = [torch_adam.measure(name.split(",")[0], make, rate, steps, seed, *swarm) for seed in seeds]
            progress(task, f"rate {rate}", name, graph, *("%.1f %%" % accuracy for accuracy, _ in results))
            accuracy, bits = map(statistics.mean, zip(*results))
            pooled = pooled or accuracy
            row(f"{task}, {name}, accuracy", graph, accuracy, "%", pooled)
            row(f"{task}, {name}, sent", graph, bits, "bits")


def adam_costs():
    """The yardstick is AdamW alone."""
    width, steps = (16, 4) if QUICK else (1024, 64)
    figures = {system: torch_adam.costs(system, width, steps) for system in ("pooled", "DataParallel", "gossip")}
    names = ("CPU time of a step", "ms"), ("memory in training", "B"), ("memory at the end", "B"), ("sent", "bits")
    for system, values in figures.items():
        for (name, unit), value, alone in zip(names, values, figures["pooled"]):
            row(f"{system}, {name}", "5M parameters", value, unit, alone)


def ten_million():
    """The setting of "Low bandwidth" in p2popt-neural-networks(7)."""
    bits = torch_adam.costs("gossip", *((16, 16) if QUICK else (1485, 128)), every=16)[-1]
    row("gossip, every=16, sent in a step", "10M parameters", bits * 10**7 / 8000, "kB")


# ---- costs, and compressors


def costs():
    for tensors in [8] if QUICK else [8, 62, 300, 1000]:
        row("step of one node", f"{tensors} tensors", torch_costs.step_time(tensors), "us", 50)
    for method, topology, compressor in MEMORY_CASES:
        # sgd and diloco compress by layers themselves.
        keys = {"granularity": "layer"} if method in ("choco", "cold") else {}
        widths = range(16, 20) if QUICK else torch_costs.WIDTHS
        vectors = torch_costs.peak_vectors(widths, method=method, topology=topology, compressor=compressor, **keys)
        row(
            f"peak memory, {method}, {topology}, {compressor}",
            "65 MB",
            vectors,
            "vectors",
            4 if method == "sgd" else 6,
        )


def compressors():
    for task, lengths in torch_compressors.TRAININGS:
        for steps in [2] if QUICK else lengths:
            exact = None
            for compressor in torch_compressors.CANDIDATES[: 1 if QUICK else None]:
                loss, bits = torch_compressors.measure(task, compressor, steps, seed=1)
                exact = exact or (loss, bits)
                row(f"{task.__name__}, {compressor}, loss", f"{steps} steps", loss, "nats", exact[0])
                row(f"{task.__name__}, {compressor}, sent", f"{steps} steps", bits, "bits", exact[1])


PARTS = {
    "link": link,
    "size": size,
    "slow-node": slow_node,
    "adam": adam,
    "adam-costs": adam_costs,
    "ten-million": ten_million,
    "costs": costs,
    "compressors": compressors,
}

if __name__ == "__main__":
    logging.getLogger("p2popt").setLevel(logging.ERROR)
    for part in [word for word in sys.argv[1:] if word != "--quick"] or list(PARTS)[:5]:
        if part == "link" and not torch_links.is_in_namespace():
            torch_links.run_in_namespace(__file__, part, *["--quick"] * QUICK)
        else:
            PARTS[part]()
