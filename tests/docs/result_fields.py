#!/usr/bin/env python3
"""Compares p2popt-results(5) with the JSON of real runs, in both directions, and prints TAP.

On that page, `Cm` marks a field, or a setting if the name has a hyphen; values are written with `Qq`. The head of a
list item names top-level fields, and its body names their members. A new field that appears only in some runs needs
such a run in `simulate` or `run_nodes`.
"""
import atexit
import json
import os
import re
import subprocess
import time
from collections import defaultdict
from pathlib import Path

TREE = Path(os.environ["SRCDIR"])
PAGE = (TREE / "man/p2popt-results.5").read_text()
TIME_LIMIT = 120  # seconds; it only ends a test that hangs
SECTIONS = {  # the heading under which each kind of output is described
    "model.json": "Sh MODEL FILE",
    "run.jsonl": "Ss run.jsonl",
    "run --json": "Ss p2popt run",
    "node-I.jsonl": "Ss node-I.jsonl",
    "node --json": "Ss p2popt node",
    "sent.jsonl": "Ss sent.jsonl",
}
FILES = {
    "model.json": "model.json",
    "run.jsonl": "run.jsonl",
    "node-I.jsonl": "node-*.jsonl",
    "sent.jsonl": "sent.jsonl",
}
SHARES_DESCRIPTIONS = {"run --json": ["model.json"], "node --json": ["run --json", "model.json"]}
# A node reports this only if a real link is slow. It shares the code with run.jsonl, where the simulator produces it.
NOT_PRODUCED = {"node-I.jsonl": {"links_on_standby"}}


# ---- the documented fields


def section(page, heading):
    end = "Sh" if heading.startswith("Sh") else "S[hs]"
    return re.search(rf"^\.{heading}\n(.*?)^\.{end} ", page, re.M | re.S)[1]


def marked_names(text):
    lists = re.findall(r"^\.(?:\w\w )?Cm (.*)", text, re.M)
    return {word for words in lists for word in words.split() if re.fullmatch("[a-z_]+", word)}


def struct_members(name):
    header = re.sub(r"/\*.*?\*/", "", (TREE / "include/p2popt/verdict.h").read_text(), flags=re.S)
    body = re.search(rf"{{([^{{}}]*)}} {name};", header)[1]
    return set(re.findall(r"(\w+)(?:\[\w+\])?[,;]", body)) - {"size", "capacity", "suspect_count"}


def members_of(body):
    """The names in the body of a list item, and those for which it refers to another page."""
    members = marked_names(body)
    for struct in re.findall(r"^\.Xr (p2p_verdict|p2p_diagnostics) 3", body, re.M):
        members |= struct_members(struct)
    return members


def documented(output):
    """Map each top-level field to the names that its description mentions."""
    text = section(PAGE, SECTIONS[output])
    if output in ("model.json", "run.jsonl", "run --json"):
        items = re.findall(r"^(\.It Cm .*\n)((?:(?!\.It |\.El).*\n)*)", text, re.M)
        fields = {name: members_of(body) for head, body in items for name in marked_names(head)}
        for head, body in items:
            if re.match(r"As in\n\.Pa model\.json", body):
                fields.update({name: documented("model.json")[name] for name in marked_names(head)})
        return fields
    # The other sections are prose. A node's summary shares the descriptions of the summary of a run.
    shared = documented("run --json") if output == "node --json" else {}
    return {name: shared.get(name, set()) for name in marked_names(text)}


# ---- the real fields

found = {output: defaultdict(set) for output in SECTIONS}


def nested_names(value):
    if isinstance(value, dict):
        return set(value) | nested_names(list(value.values()))
    return set().union(*map(nested_names, value)) if isinstance(value, list) else set()


def collect(output, text):
    document = json.loads(text)
    if output == "sent.jsonl":  # its description does not distinguish the levels
        document = dict.fromkeys(nested_names(document))
    for name, value in document.items():
        found[output][name] |= set() if name == "coefficients" else nested_names(value)  # its keys are feature names


def collect_files():
    for output, pattern in FILES.items():
        for path in Path().rglob(pattern):
            for text in [path.read_text()] if path.suffix == ".json" else path.read_text().splitlines():
                collect(output, text)


def start(arguments, folder="."):
    process = subprocess.Popen(
        [os.environ["P2POPT"], *arguments.split()], cwd=folder, stdout=subprocess.PIPE, text=True
    )
    atexit.register(process.kill)
    return process


def finish(process):
    """Return the output, and ignore the exit status, because some of the runs are meant to fail."""
    return process.communicate(timeout=TIME_LIMIT)[0]


def write_table(path, wards=("east", "west"), youngest=40):
    rows = [f"{youngest + i * 7 % 23} years,{wards[i % len(wards)]},{i * 5 % 7 % 2}\n" for i in range(120)]
    Path(path).write_text("age,ward,ill\n" + "".join(rows))


def simulate():
    write_table("table.csv")
    heart = "--nodes 4 --data sample:heart --rounds 30"
    runs = [
        "table.csv --label ill --nodes 2 --problem poisson --transport sim",
        f"{heart} --problem mlp --batch 8 --shard shuffled:validation=20% --transport sim",
        f"{heart} --max-byzantine 1 --attack sign-flip@3 --transport sim",
        f"{heart} --method scafflix --transport sim",
        f"{heart} --round-duration 1s --transport sim:compute=100ms,slow=4",
        f"{heart} --topology directed-ring --method cold --transport sim",
        "--nodes 4 --data sample:heart --topology path --round-timeout 1s --return-timeout 2s "
        "--transport sim:latency=100ms,cut=3s",
        "--nodes 6 --data sample:heart --topology ring --transport sim:latency=20ms,slow-link=50",
        f"{heart} --transport ipc",  # only separate processes report round_seconds
        "--nodes 2 --data missing.csv",
    ]
    for number, options in enumerate(runs):
        collect("run --json", finish(start(f"run {options} --json --output run-{number}")))


def start_swarm(name, nodes, settings):
    """Start nodes that each have their own table, in which only node 0 has the category "north"."""
    data = "--shard own --data csv:label=ill,scale=standard:table.csv --problem logistic"
    finish(start(f"init --nodes {nodes} {data} {settings} --output {name}"))
    swarm = Path(name, "swarm.yaml")
    swarm.write_text(swarm.read_text().replace("tcp://127.0.0.1:", f"ipc://{swarm.parent.resolve()}/"))
    for rank in range(nodes):
        Path(name, str(rank)).mkdir()
        write_table(
            f"{name}/{rank}/table.csv", ("east", "west", "north") if rank == 0 else ("east", "west"), 40 + rank
        )
    return [start_node(name, rank) for rank in range(nodes)]


def start_node(name, rank):
    options = "--output out --checkpoint saved --resume=auto --control control --allow-disclosure --json table.csv"
    return start(f"node --swarm ../swarm.yaml --key ../node-{rank}.cert_secret {options}", f"{name}/{rank}")


def collect_summaries(nodes):
    for node in nodes:
        collect("node --json", finish(node))


def read_when_written(path):
    deadline = time.monotonic() + TIME_LIMIT
    while not path.exists() and time.monotonic() < deadline:
        time.sleep(0.05)
    return path.read_text()


def run_nodes():
    collect_summaries(start_swarm("robust", 4, "--max-byzantine 1 --rounds 30 --tolerance 0"))
    collect_summaries([start_node("robust", 0)])  # finds that its run has finished
    collect_summaries(start_swarm("timed", 2, "--round-duration 20ms --batch 16 --rounds 10"))
    collect_summaries(start_swarm("sgd", 2, "--batch 16 --rounds 30"))
    collect_summaries([start("node --swarm missing.yaml --rank 0 --json")])

    nodes = start_swarm("service", 2, "--max-nodes 4 --rounds unlimited")
    collect("model.json", read_when_written(Path("service/0/out/model.json")))
    finish(start("stop service/0/control"))
    collect_summaries(nodes)


# ---- the comparison


def undocumented(page, real):
    members = [f"{name}.{member}" for name in real if name in page for member in real[name] - page[name]]
    return [name for name in real if name not in page] + members


def never_written(page, output):
    """A description may also mention another field of its output, or of one whose descriptions it shares."""
    related = [found[name] for name in (output, *SHARES_DESCRIPTIONS.get(output, ()))]
    known = set().union(*(nested | {name} for fields in related for name, nested in fields.items()))
    members = [f"{name}.{member}" for name in page for member in page[name] - known]
    return [name for name in page if name not in found[output]] + members


def main():
    simulate()
    run_nodes()
    collect_files()
    results = []
    for output, real in found.items():
        page = documented(output)
        stale = set(never_written(page, output)) - NOT_PRODUCED.get(output, set())
        results.append((f"the page has every field of {output}", undocumented(page, real)))
        results.append((f"{output} has every field of the page", stale))
    print(f"1..{len(results)}")
    for number, (title, missing) in enumerate(results, 1):
        print(
            f"not ok {number} - {title}\n# missing: {' '.join(sorted(missing))}"
            if missing
            else f"ok {number} - {title}"
        )


main()
