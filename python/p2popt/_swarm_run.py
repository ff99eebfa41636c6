"""Runs a whole swarm in this process. The monitor of the library joins the reports of its nodes."""

from typing import Any

import numpy as np

from ._library import ffi, lib, pointer, sized, text
from ._waiting import stoppable
from .errors import Diverged, check, kept, new
from .node import end_name, log_callback
from .swarm import Swarm
from .verdict import VerdictBuffers


class SwarmRun:
    """A complete run on the shards of a p2p_objective. is_byzantine: the flags of p2p_byzantine_nodes."""

    # The fields of run.jsonl, and their members in p2p_round_metrics.
    FIELDS = {name: name for name in ("round", "seconds", "nodes")}
    FIELDS.update(objective="value", consensus_distance="consensus_distance", optimality="residual")
    FIELDS.update(bits_per_node="bits", bytes_per_node="bytes")
    ON_LOG = log_callback

    def __init__(
        self, swarm: Swarm, objective: Any, transport: str, attack: str | None, is_byzantine: Any, start: Any
    ) -> None:
        self._swarm, self._objective, self.is_byzantine, self.attack = swarm, objective, is_byzantine, attack
        self._stop, self._error = ffi.new("int *"), None
        self.rows: list[dict[str, float]] = []
        self.x = np.zeros(lib.p2p_objective_dim(objective))
        stoppable(lambda: self._run(transport, attack, start), self._stop)

    def _run(self, transport: str, attack: str | None, start: Any) -> None:
        on_round = ffi.callback("void(void *, p2p_round_metrics *)", self._add_row, onerror=self._fail)
        on_report = ffi.callback("p2p_detailed_report_fn", self._report, onerror=self._fail)
        problem_of = ffi.callback("p2p_status(void *, size_t, p2p_problem **)", self._problem_of, onerror=self._fail)
        watch = sized("p2p_monitor_config", nodes=len(self._swarm), dim=self.x.size, on_round=on_round)
        watch.objective, watch.ignored, watch.start = self._objective, self.is_byzantine, start
        watch.quality = "accuracy" in self.FIELDS
        self._monitor = new("p2p_monitor", lib.p2p_monitor_new, watch)
        spec = ffi.new("char[]", attack.encode()) if attack else ffi.NULL
        table = sized("p2p_data_config", initial_model=start)
        config = sized("p2p_node_config", swarm=self._swarm.handle, data=table, on_log=self.ON_LOG)
        details = ffi.new("p2p_node_details *", {"byzantine": spec, "on_report": on_report})
        status = lib.p2p_swarm_run_detailed(config, details, transport.encode(), problem_of, self._stop)
        if self._error is not None:
            raise self._error
        if kept() or not lib.p2p_swarm_survives(self._swarm.handle, status, self._count_without_result()):
            check(status)
        self._conclude()

    def _count_without_result(self) -> int:
        absence = ffi.new("p2p_absence *")
        honest = (rank for rank in range(len(self._swarm)) if not self.is_byzantine[rank])
        return sum(not lib.p2p_monitor_has_result(self._monitor, rank, absence) for rank in honest)

    def _conclude(self) -> None:
        """Collect the result, allowing for nodes that a late fault left without a final report or the final model."""
        end, absence, absences = ffi.new("p2p_end *"), ffi.new("p2p_absence *"), []
        for rank in range(len(self._swarm)):
            failure = sized("p2p_report", rank=rank, end=lib.P2P_END_FAILED)
            check(lib.p2p_monitor_report(self._monitor, failure, ffi.NULL))
            lib.p2p_monitor_has_result(self._monitor, rank, absence)
            if absence.reachable:
                absences.append(ffi.new("p2p_absence *", absence[0]))
        self.absences = ffi.new("p2p_absence[]", [copy[0] for copy in absences])
        missing = [rank for rank in range(len(self._swarm)) if lib.p2p_monitor_lacks(self._monitor, rank)]
        self.missing = ffi.new("uint32_t[]", missing)
        lib.p2p_monitor_result(self._monitor, pointer("double", self.x), end)
        verdict = ffi.addressof(lib.p2p_monitor_last(self._monitor), "verdict")
        self.end = end_name(end[0])
        filled = VerdictBuffers(len(self._swarm))
        ranks = self.missing if len(missing) == verdict.missing else ffi.NULL
        lib.p2p_verdict_publish(verdict, ranks, filled.verdict, filled.diagnostics)
        self.verdict = filled.copy()
        self.raw_verdict = ffi.new("p2p_verdict_record *", verdict[0])
        shares = ffi.new("p2p_site_share **")
        count = lib.p2p_monitor_shares(self._monitor, shares)
        self.shares = ffi.new("p2p_site_share[]", [shares[0][i] for i in range(count)])

    def _fail(self, _class: type, error: BaseException, _traceback: Any) -> None:
        self._error, self._stop[0] = self._error or error, 1

    def _problem_of(self, _user: Any, rank: int, out: Any) -> int:
        swarm, shard = self._swarm, lib.p2p_objective_shard(self._objective, rank)
        dtype = lib.P2P_F32 if swarm["dtype"] == "f32" else lib.P2P_F64
        return lib.p2p_problem_new_builtin(
            out, swarm["problem"].encode(), shard, dtype, rank, len(swarm), int(swarm["seed"])
        )

    def _report(self, _user: Any, report: Any, details: Any) -> None:
        if report.end == lib.P2P_END_FAILED and (error := kept()):
            if not (isinstance(error, Diverged) and self.is_byzantine[report.rank]):  # an attack may overflow
                raise error  # the other nodes would continue without this one
        check(lib.p2p_monitor_report(self._monitor, report, details))
        if report.end and not self.is_byzantine[report.rank]:
            self.parameters = text(report.parameters)
            self.unconfirmed = ffi.new("uint32_t[]", [report.unconfirmed[i] for i in range(report.unconfirmed_count)])

    def _add_row(self, _user: Any, metrics: Any) -> None:
        self.rows.append({field: getattr(metrics, member) for field, member in self.FIELDS.items()})
