"""Lets the tools that compare two builds use a build of release 0.10, whose interface has other names.

The tools themselves use only the present names. Delete this file when 0.10 no longer serves as a baseline.
"""

import re
import types
from pathlib import Path

# A pattern of the present C interface, and its replacement
C_SOURCE = {
    r"\bp2p_problem_definition\b": "p2p_problem_vt",
    r"\bp2p_problem_new_custom\b": "p2p_problem_callback",
    r"\.kind = (\S+)\s+\? P2P_VARIATIONAL_INEQUALITY\s+: P2P_MINIMISATION": r".flags = \1 ? P2P_PROBLEM_GAME : 0",
    r"(p2p_problem_vt [^;]*)\.gradient\b": r"\1.grad",
    r"(p2p_swarm_run\([^,]*,[^,]*,)": r"\1 NULL,",
}
JSON_FIELDS = {"value": "objective", "validation_value": "validation_loss"}


def adapt_source(text: str, include: Path) -> str:
    """Return a C file of this folder in a form that compiles with the headers in `include`."""
    if (include / "p2popt/card.h").exists():
        for pattern, replacement in C_SOURCE.items():
            text = re.sub(pattern, replacement, text)
    return text


def adapt_summary(summary: dict) -> dict:
    """Return the output of `p2popt run --json` with the present names of the fields that the tools read."""
    if "reached" not in summary:
        return summary
    verdict = summary["verdict"]
    if verdict["outcome"] == "approximate" and "proof" not in verdict:  # a training run without a certificate
        verdict = verdict | {"outcome": "unchecked"}
    return {JSON_FIELDS.get(key, key): value for key, value in summary.items()} | {"verdict": verdict}


def adapt_package(p2popt: types.ModuleType) -> None:
    """Add the present names that the tools use to the Python package of release 0.10."""
    if hasattr(p2popt, "solve_coupled"):
        return
    p2popt.solve_coupled, p2popt.CoupledProblem = p2popt.solve_local, p2popt.LocalProblem
    p2popt.node.Report.bytes_sent = property(lambda report: report.bytes_out)
    p2popt.Verdict.diagnostics = property(
        lambda v: types.SimpleNamespace(
            newton_restart=v.has_newton_restart, lbfgs_restart=getattr(v, "has_lbfgs_restart", False)
        )
    )
