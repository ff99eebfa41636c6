"""A model that is connected to a swarm."""

import contextlib
import ctypes
import dataclasses
import json
import math
import struct
import time
import zlib
from typing import Any, Callable

import torch

from .._library import lib
from ..errors import NotSupported, RunEnded, Timeout
from ..node import Node
from ..swarm import Swarm, canonical_spec
from ..verdict import warn_unless_converged
from ._correction import Correction, is_correctable
from ._mistakes import OTHER_WEIGHTS, SAME_BATCHES, logger
from ._names import persistent, requiring, sorted_buffers, sorted_parameters
from ._restoring import Edits, preserved
from ._selection import Selection
from ._several import members_of
from ._statistics import Statistics
from ._untrained import Constants
from ._vector import Vector, checksum, real

ENDLESS = 4_000_000_000  # the maximum of the setting `rounds`
# The data that travel with the model: the rounds of earlier runs and the length of the next part, then
# `Statistics.agreed` in JSON unless it is empty, then the constants.
_HEAD = struct.Struct("<II")
_USUAL_STEPS = 4  # in a round of acold, as P2PI_USUAL_LOCAL_STEPS
_UNCORRECTED = (
    "the default method cannot correct {} for differences between the nodes' data, so its result would be biased: use "
    "SGD, Adam, AdamW, NAdam, Adagrad or uncentred RMSprop, or DataParallel. For IID data, pass "
    "swarm.replace(method='cold')"
)
_BIASED = (
    "the nodes average the updates of %s, not its gradients. If their data differ, the result is biased and can be "
    "much worse than with DDP: Adam and AdamW have no such bias with the gossip of p2popt-neural-networks(7)"
)


@dataclasses.dataclass(frozen=True)
class Options:
    """The arguments of `Optimizer`. `every` is None by default, and for rounds of fixed duration."""

    every: int | None
    buffers: str
    loss: Callable[[], Any] | None


def _is_linear(optimizer: torch.optim.Optimizer) -> bool:
    """Return True if the mean of the updates is the update for the mean of the gradients."""
    return isinstance(optimizer, (torch.optim.SGD, torch.optim.ASGD))


def _refuse_bias(optimizer: torch.optim.Optimizer, swarm: Swarm) -> None:
    """The default method cannot correct this optimizer, and must not silently become a biased one."""
    members = members_of(optimizer)
    if len(swarm) > 1 and not lib.p2p_swarm_is_given(swarm.handle, b"method") and not all(map(_is_linear, members)):
        raise NotSupported(_UNCORRECTED.format(next(type(m).__name__ for m in members if not is_correctable(m))))


def _return_free_memory() -> None:
    """Trim the heap, where glibc keeps freed tensors and messages in blocks that the node's long vectors cannot
    use."""
    if trim := getattr(ctypes.CDLL(None), "malloc_trim", None):
        trim(ctypes.c_size_t(0))


def _size_of_step(optimizer: torch.optim.Optimizer) -> float:
    """Weight a step by its learning rate, because a step-based schedule runs ahead on a fast node."""
    rates = [group.get("lr") for group in optimizer.param_groups]
    return sum(1.0 if rate is None else float(rate) for rate in rates)


def adapt(swarm: Swarm) -> Swarm:
    if len(swarm) == 2:
        swarm = swarm.with_defaults(topology="complete")
    if len(swarm) == 2 and canonical_spec(swarm, "topology") in ("ring", "path"):
        swarm = swarm.replace(topology="complete")  # the same graph, but neither node depends on the other
    rounds = ENDLESS if swarm["rounds"] == "auto" else swarm["rounds"]
    return swarm.with_defaults(search=False).replace(rounds=rounds, tolerance=0)  # training has no checks


class Replica:
    """One run of a node. The constructor waits for the swarm, and writes its model.

    `saved` is a result of `state`, or empty. `earlier` counts the rounds before the trained parameters changed, and
    is None in the first run.
    """

    def __init__(
        self,
        optimizer: torch.optim.Optimizer,
        model: torch.nn.Module,
        swarm: Swarm,
        options: Options,
        saved: dict,
        earlier: int | None,
    ) -> None:
        self._selection = Selection(optimizer, saved.get("mask"))
        # The state that release 0.11.0 saved has the tensors in the order of their registration.
        self._is_sorted = saved.get("is_sorted", "round" not in saved)
        parameters = sorted_parameters(model) if self._is_sorted else dict(model.named_parameters())
        buffers = sorted_buffers(model).items() if self._is_sorted else model.named_buffers()
        shared = persistent(model, buffers) if options.buffers == "mean" else []
        trained, untrained = self._selection.split(parameters)
        swarm = requiring(swarm, [*trained, *parameters, *shared])
        self.steps = 0  # local steps in this round
        self._work = 0.0  # the sum of their sizes, for rounds of fixed duration
        self._optimizer, self._paced = optimizer, float(swarm["round-duration"]) > 0
        self.running = True
        self._vector = vector = Vector(trained)
        vector.store()
        self._is_robust = lib.p2p_swarm_tolerated(swarm.handle) > 0
        self._statistics = Statistics(model, shared, swarm.rank, self._is_robust)
        self._constants = Constants(untrained, self._statistics.constants)
        self._next_refresh, self._earlier = 0.0, earlier or 0
        self._edits = Edits(vector.parameters)
        self._model = model
        self._loss: Callable[[], Any] | None = None  # a forward pass in the constructor would connect again
        self._has_joined = False  # and has not completed a round since
        state = saved["method"].cpu().numpy().tobytes() if "method" in saved else None
        if "start" in saved:
            vector.whole.copy_(saved["start"])
            vector.load()
        own = zlib.crc32(vector.x)
        correction = Correction(optimizer, vector) if is_correctable(optimizer) else None
        if not correction and not self._is_robust and not self._paced:
            _refuse_bias(optimizer, swarm)
        memory = dict(layers=vector.shapes, formats=vector.formats, _optimiser=correction and correction.shared)
        self.node = Node(adapt(swarm), vector.x, **memory, app_state=self._pack(), state=state)
        try:
            self._rounds = int(self.node.swarm["rounds"])
            self._correction = correction if self.node._uses_optimiser else None
            self._every = options.every or (_USUAL_STEPS if self._correction else 1)
            if self._correction and options.loss:
                self.node._offer_losses()
            if earlier is None and len(swarm) > 1:
                self._warn_of_bias()
            self._advance()
            constants = self._unpack_head(self.node.app_state)
            if earlier is None and "start" not in saved:  # otherwise the application's values apply
                self._constants.unpack(constants)
                vector.load()  # a constant may be a view of a trained parameter
            if self.round == 0 and earlier is None and zlib.crc32(vector.x) != own:
                logger.warning(OTHER_WEIGHTS, swarm.rank, "the swarm")
            self._statistics.start()
            self._start(saved)
            self._loss = options.loss
            self._first = zlib.crc32(vector.x), self._statistics.snapshot()
            _return_free_memory()  # the message with the first model
        except BaseException:
            self.node.close()
            raise

    @property
    def round(self) -> int:
        return self._earlier + self.node.round

    def _pack(self) -> bytes:
        agreed = json.dumps(self._statistics.agreed).encode() if self._statistics.agreed else b""
        head = _HEAD.pack(self._earlier, len(agreed)) + agreed
        return head + self._constants.pack(min(2**16 + 4 * self._vector.x.nbytes, 2**30) - len(head))

    def _unpack_head(self, data: bytes) -> bytes:
        """Return the rest of a result of `_pack`."""
        self._earlier, length = _HEAD.unpack_from(data)
        if length > 0 and not self._is_robust:
            self._statistics.follow(json.loads(data[_HEAD.size : _HEAD.size + length]))
            self._constants.refresh()
        return data[_HEAD.size + length :]

    def _average_buffers(self, contributes: bool) -> None:
        if self._statistics.average(self.node, contributes):
            self._constants.refresh()
            self.node.app_state = self._pack()

    def _warn_of_bias(self) -> None:
        biased = [type(each).__name__ for each in members_of(self._optimizer) if not _is_linear(each)]
        if biased and not self._correction:
            logger.warning(_BIASED, " and ".join(biased))

    def _start(self, saved: dict) -> None:
        if self.round == saved.get("round"):
            self.steps = saved["steps"]
            self._statistics.load(saved["statistics"])
            self._has_joined = saved["has_joined"]
            if self._correction:
                self._correction.rates = list(saved["rates"])
            for parameter, value in zip(self._vector.parameters, saved["local"]):
                real(parameter).copy_(value)
            if self._paced and self.steps > 0:
                self._report_step(saved["work"])
            return
        self._has_joined = joins = self.node.round > 0
        # A robust swarm trusts no single node with its model. A round without an update gets the trimmed mean.
        if joins and self._is_robust:
            self._advance()
        if self.running:
            # One node gives the first values, because a mean would shrink buffers with random constants.
            # A robust mean would drop a single contribution, so all nodes contribute to it.
            gives = self.node.swarm.rank == 0 or self._is_robust
            self._average_buffers(contributes=gives and not joins)

    def _advance(self) -> None:
        self._vector.store()
        self.running = self.node.next()
        self._vector.load()
        if self._correction and (not self.running or self.node._wants_loss):
            self._answer_last_check()

    def _answer_last_check(self) -> None:
        """Supply losses to the final check. Errors are deferred, because the check loads the initial weights."""
        error = None
        while self.running and self.node._wants_loss:
            try:
                if self._loss:
                    self.node._give_loss(math.nan if error else self._evaluate(self._loss))
            except BaseException as raised:
                error = raised
                continue
            self.running = self.node.next()
            self._vector.load()
        self._statistics.write(self._statistics.common)  # the last round has no mean
        if error:
            raise error

    def _evaluate(self, loss: Callable[[], Any]) -> float:
        """Evaluate the loss with the statistics that match the weights, in eval mode so that they stay unchanged."""
        first_weights, first_statistics = self._first
        is_first = zlib.crc32(self._vector.x) == first_weights
        self._statistics.write(first_statistics if is_first else self._statistics.common)
        modes = {module: module.training for module in self._model.modules()}
        try:
            self._model.eval()
            with torch.no_grad():
                return float(loss())
        finally:
            for module, mode in modes.items():
                module.training = mode

    def step(self, closure: Callable[[], Any] | None) -> Any:
        """Do a step of the optimizer. A closure computes the gradients, so it runs before their correction."""
        if not self.running:
            end = "rounds" if self.round >= self._rounds else self.node.end or "left"
            raise RunEnded(f"the run ended after round {self.round}: {end}")
        self._edits.before_step()
        if not self._correction:
            return self._optimizer.step() if closure is None else self._optimizer.step(closure)
        with torch.enable_grad():
            loss = closure() if closure else None
        with self._correction.applied():
            self._optimizer.step()
        return loss

    def after_step(self) -> bool:
        """Count a step, and end the round after its steps, or after its time. The result is that of `exchange`."""
        self.steps += 1
        if self.steps == self._every and self.round == 0:
            self._compare_gradients()
        due = self._report_step(_size_of_step(self._optimizer)) if self._paced else self.steps >= self._every
        has_changed = due and self.exchange()
        self._edits.after_step()
        return has_changed

    def _report_step(self, size: float) -> bool:
        self._work += size
        return self.node.local_step(size)

    def _compare_gradients(self) -> None:
        """Warn if several nodes have identical gradients, which shows as zero variance of their checksums."""
        swarm = self.node.swarm
        if self._is_robust:
            return
        gradients = [p.grad for p in self._vector.parameters if p.grad is not None and not p.grad.is_sparse]
        own = float(sum(map(checksum, gradients)) % 2**32)
        mean, square, rank, rank_square = self.node.mean([own, own**2, swarm.rank, swarm.rank**2], quiet=True)
        if own > 0 and math.isclose(mean**2, square, rel_tol=1e-14) and rank ** 2 < rank_square:
            logger.warning(SAME_BATCHES, swarm.rank)

    def _complete_round(self, has_trained: bool = True) -> None:
        self.steps, self._work = 0, 0.0
        if self._correction:
            self._correction.store()
        self._advance()
        if self._correction:
            self._correction.load(self.round * self._every if self._has_joined else 0)
        self._has_joined = False
        if self.running:
            self._average_buffers(contributes=has_trained)

    def exchange(self) -> bool:
        """Send the change of the model since the last round, and get the next model.

        Return True if the optimizer now trains other parameters. All nodes find this in the same round.
        """
        if self._paced and self.steps == 0:  # the first round of a new run
            self._report_step(1)
        self._complete_round()
        if self.running and self._constants.are_sent and time.monotonic() >= self._next_refresh:
            self._refresh_constants()
        round = self.round
        if self.running and self._earlier and round >= self._rounds:  # the node counts only the rounds of this run
            if self._correction:
                self.finish()
            self.disconnect()
        return self.running and self._selection.has_changed(round)

    def _refresh_constants(self) -> None:
        """Keep constants such as a codebook current for joining nodes, using at most 1 % of the time."""
        begun = time.monotonic()
        if self._constants.refresh():
            self.node.app_state = self._pack()
        self._next_refresh = begun + 100 * (time.monotonic() - begun)

    def finish(self) -> None:
        """Send the last local steps. With acold, and at the centre of a star, stay until all nodes have finished."""
        if self.running and self.steps > 0:
            self.exchange()
        if not self.running or not (self._correction or self.node.serve()):
            return
        if self._correction:
            self.node._finish()
        while self.running:
            self._complete_round(has_trained=False)

    def setting_aside_restored(self) -> contextlib.ExitStack:
        """Weights that the script has restored are no update. The node ends its run without them, and without the
        local steps that they have overwritten, and the model gets them back afterwards."""
        stack = contextlib.ExitStack()
        if self.running and self._edits.has_restored():
            stack.enter_context(preserved([*self._vector.parameters, *self._model.buffers()]))
            self._vector.load()
            self.steps = 0
            if self._correction:
                self._correction.rates = [0.0] * len(self._correction.rates)
        return stack

    def announce_verdict(self) -> None:
        """Warn of a bad outcome, as the application may never read it. At the round limit, the node already has."""
        if not self._correction:
            return
        verdict = self.node.verdict
        if verdict.outcome == "partial":
            logger.warning("node %d: %s", self.node.swarm.rank, verdict)
        elif self.node.end != "rounds":
            warn_unless_converged(verdict, self.round, stacklevel=3)

    def hand_over(self) -> bool:
        """Wait until all nodes are ready for a new run, and return True if they then share one model.

        COLD requires this, because a new run would divide any remaining differences by the new, possibly tiny
        learning rate.
        """
        if not self._correction:
            with contextlib.suppress(Timeout):  # the mean is only a barrier
                self.node.mean(0, quiet=True)
            return False
        self._loss = None
        self.finish()
        return True

    def _has_changed(self) -> bool:
        """Return True if the application has changed the parameters since the last completed round.

        A step that is not finite does not count, because the node rejects it.
        """
        self._vector.store()
        point, whole = self.node._point(), self._vector.whole
        return point is not None and not torch.equal(torch.from_numpy(point), whole) and bool(whole.isfinite().all())

    def disconnect(self) -> None:
        if self.running and not self._has_changed():
            self.node.leave()  # the iterate can differ from the point, as with streaming-diloco
            self._vector.load()
        else:
            self.node.disconnect()
        self.running = False

    def state(self) -> dict[str, Any]:
        """Return only tensors and numbers, which torch.load accepts with weights_only=True."""
        local = [real(parameter).clone() for parameter in self._vector.parameters] if self.steps > 0 else []
        state = {"round": self.round, "mask": self._selection.mask, "steps": self.steps, "local": local}
        state.update(rank=self.node.swarm.rank, work=self._work, statistics=self._statistics.state())
        state.update(rates=list(self._correction.rates) if self._correction else [], has_joined=self._has_joined)
        state.update(is_sorted=self._is_sorted)
        if self.node.round == 0:  # the method has no state yet
            start = self.node._point()
            return {**state, "start": torch.tensor(start)} if local and start is not None else {}
        self._refresh_constants()
        try:
            return {**state, "method": torch.frombuffer(bytearray(self.node.state()), dtype=torch.uint8)}
        except NotSupported as error:
            logger.warning("state_dict does not contain the state of the method: %s", error)
            return {}
