"""Runs studies on real nodes, with exact and with noisy sums, and compares the results with R. Prints TAP.

Usage: compare.py FOLDER...    references.R writes such folders. The variable P2POPT names the tool.
Each site accepts its findings.
The noise is the same in each run if the variable BUILDDIR names the folder of the program fix_noise.
"""

import csv
import json
import math
import os
import re
import subprocess
import sys
import tempfile
import textwrap
from pathlib import Path

TOOL = os.environ.get("P2POPT", "p2popt")
# Exact sums: relative errors. Noisy sums: estimates and means in standard errors, and their errors as fractions.
LIMITS = {
    "exact": {"estimate": 1e-8, "error": 1e-8, "mean": 1e-8, "deviation": 1e-8, "statistic": 1e-8, "p-value": 1e-8},
    "noisy": {"estimate": 0.1, "error": 0.03, "mean": 0.1, "deviation": 0.04, "statistic": 0.3},
}


def read_rows(path: Path) -> list[dict]:
    with open(path, newline="") as file:
        return list(csv.DictReader(file))


def write_sites(rows: list[dict], work: Path) -> int:
    """Write the rows of site k to work/k/table.csv, and return the number of sites."""
    nodes = 1 + max(int(row["node"]) for row in rows)
    for rank in range(nodes):
        (work / str(rank)).mkdir()
        with open(work / str(rank) / "table.csv", "w", newline="") as file:
            writer = csv.DictWriter(file, [name for name in rows[0] if name != "node"], extrasaction="ignore")
            writer.writeheader()
            writer.writerows(row for row in rows if int(row["node"]) == rank)
    return nodes


def describe(study: str, nodes: int, work: Path) -> None:
    lines = ["data: table.csv", "connect-timeout: 100", "study: |", textwrap.indent(study, "  "), "nodes:"]
    for rank in range(nodes):
        subprocess.run([TOOL, "keygen", f"{rank}/site.cert"], cwd=work, check=True, capture_output=True)
        key = re.search(r'public-key = (".*")', (work / f"{rank}/site.cert").read_text())[1]
        lines.append(f"  - {{endpoint: 'ipc://{work}/port{rank}', key: {key}}}")
    (work / "swarm.yaml").write_text("\n".join(lines) + "\n")


def environment_of(site: Path) -> dict:
    """Each site has its own records."""
    return {**os.environ, "XDG_STATE_HOME": str(site / "state")}


def fix_noise(nodes: int, work: Path) -> None:
    for site in (work / str(rank) for rank in range(nodes)):
        subprocess.run(
            [os.environ["BUILDDIR"] + "/fix_noise", site / "table.csv"], env=environment_of(site), check=True
        )


def run_nodes(nodes: int, work: Path, options: list[str]) -> list[tuple[int, str]]:
    """Return the status and the log of each node."""
    command = ["timeout", "200", TOOL, *"node --swarm ../swarm.yaml --key site.cert_secret".split(), *options]
    quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.PIPE, "text": True}
    running = [
        subprocess.Popen(command, cwd=site, env=environment_of(site), **quiet)
        for site in (work / str(rank) for rank in range(nodes))
    ]
    logs = [process.communicate()[1] for process in running]
    return [(process.returncode, log) for process, log in zip(running, logs)]


def run_study(rows: list[dict], study: str, sums: str) -> dict:
    """Return study.json, which all sites must have. Exact sums need the consent, which replaces the rule."""
    consent = ["--allow-unmasked", "--limits", "none"] if sums == "exact" else ["--accept-findings"]
    with tempfile.TemporaryDirectory() as name:
        work = Path(name)
        nodes = write_sites(rows, work)
        describe(f"{study}sums: {sums}\n", nodes, work)
        if "BUILDDIR" in os.environ:
            fix_noise(nodes, work)
        for options in ["--dry-run"], ["--output", "out"]:
            for status, log in run_nodes(nodes, work, consent + options):
                assert status == 0, log
        assert len(list(work.glob("*/state/p2popt/records/*"))) == nodes, "a site has not used its prepared record"
        texts = {(work / str(rank) / "out/study.json").read_text() for rank in range(nodes)}
    assert len(texts) == 1, "the sites have different results"
    return json.loads(texts.pop())


def differences(found: dict, expected: list[dict]):
    """Yield the kind and the size of each difference. Counts must be equal."""
    is_exact = found["sums"] == "exact"
    terms = {m["name"]: [t for t in m["statistics"]["terms"] if not t["reference"]] for m in found["models"]}
    cells = [cell for cell in found["table1"] if cell["column"] is not None]
    tests = {f"{test['model']} {test['against']}": test for test in found["tests"]}
    for row in expected:
        kind, name, value, error = row["kind"], row["name"], float(row["value"]), float(row["error"] or "nan")
        if kind == "left_out":
            assert found["left_out"] == value, "rows with a missing value"
        elif kind == "coefficient":
            term = terms[name].pop(0)
            yield "estimate", (term["estimate"] - value) / (value if is_exact else error)
            yield "error", term["standard_error"] / error - 1
        elif kind == "count":
            assert cells.pop(0)["rows"] == value, f"a count of {name}"
        elif kind == "mean":
            cell = cells.pop(0)
            yield "mean", (cell["mean"] - value) / (error if is_exact else error / math.sqrt(cell["rows"]))
            yield "deviation", cell["standard_deviation"] / error - 1
        elif kind == "test":
            yield "statistic", (tests[name]["statistic"] - value) / max(1, value if is_exact else math.sqrt(value))
            if is_exact and error > 1e-300:
                yield "p-value", math.log(tests[name]["p_value"] / error) / max(1, -math.log(error))
    assert not cells and not any(terms.values()), "the study has more numbers than R"


def compare(folder: Path, study: str, sums: str) -> str:
    found = run_study(read_rows(folder / "table.csv"), study, sums)
    worst = {}
    for kind, size in differences(found, read_rows(folder / "expected.csv")):
        worst[kind] = max(abs(size), worst.get(kind, 0))
    text = ", ".join(f"{kind} {size:.2g}" for kind, size in worst.items())
    assert found["sums"] == sums and all(size <= LIMITS[sums][kind] for kind, size in worst.items()), text
    return f"{len(found['sites'])} sites of at least {min(site['rows'] for site in found['sites'])} rows; {text}"


def main() -> int:
    folders = [Path(word) for word in sys.argv[1:]]
    cases, failures = [(folder, sums) for folder in folders for sums in LIMITS], 0
    for number, (folder, sums) in enumerate(cases, 1):
        try:
            result = compare(folder, (folder / "study.yaml").read_text(), sums)
            print(f"ok {number} - {folder.name}, {sums}: {result}", flush=True)
        except AssertionError as error:
            print(f"not ok {number} - {folder.name}, {sums}\n{textwrap.indent(str(error), '# ')}", flush=True)
            failures += 1
    print(f"1..{len(cases)}")
    return int(failures > 0)


if __name__ == "__main__":
    sys.exit(main())
