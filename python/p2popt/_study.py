"""Runs the trials that a p2p_comparison asks for. The choices are as in p2popt-lab-compare(1)."""

import dataclasses
import logging
from typing import Any

from ._library import ffi, lib, sized, text
from ._measure import Measure, Trial
from .errors import Error, InvalidArgument, NotSupported, check, new
from .solving import byzantine_flags, objective_of, optimum_of, start_model
from .swarm import Swarm

CONTROL = "no communication"
PROBLEM_SETTINGS = "problem", "shard", "site_rows", "batch", "batch_shuffle", "dtype", "start"
_LOCAL_STEPS_MAX = 1_000_000
_logger = logging.getLogger("p2popt")


@dataclasses.dataclass
class Contestant:
    """The arguments of `fit` for one compared method. Strings may contain tuning grids."""

    label: str
    settings: dict[str, Any]

    def _grids(self) -> list[str]:
        keys = [key for key, value in self.settings.items() if isinstance(value, str) and "{" in value]
        return sorted(keys, key=lambda key: key != "method")

    def text(self) -> str:
        return "\t".join(self.settings[key] for key in self._grids())

    def filled(self, values: str) -> dict[str, Any]:
        """Return the settings for a text in which the library has replaced the grids."""
        return {**self.settings, **dict(zip(self._grids(), values.split("\t")))}


def step_grid(method: str) -> str:
    spec = ffi.new("char[1024]")
    check(lib.p2p_step_grid(spec, len(spec), method.encode()))
    return text(spec)


def _with_seed(shard: str, seed: int) -> str:
    """A random split follows the seed of the trial, so that the spread includes the split."""
    if not lib.p2p_spec_traits(b"shard", shard.encode()) & lib.P2P_SPEC_DRAWS or "seed=" in shard:
        return shard
    return f"{shard.rstrip(':')}{',' if '=' in shard else ':'}seed={seed}"


def settings_of_seed(settings: dict[str, Any], seed: int) -> dict[str, Any]:
    """Return the arguments of `fit` for one trial."""
    shard = {"shard": _with_seed(settings["shard"], seed)} if "shard" in settings else {}
    return {**settings, **shard, "seed": seed}


class Study:
    """The data, and the objectives that the trials of a seed share."""

    def __init__(self, X: Any, y: Any, budget: dict[str, int]) -> None:
        self._X, self._y, self._budget = X, y, budget
        self._objectives: dict[tuple, Any] = {}

    def _trial(self, settings: dict[str, Any], seed: int) -> Trial:
        settings = settings_of_seed(settings, seed)
        transport, attack = settings.pop("transport", "sim"), settings.pop("attack", None)
        start = settings.pop("start", None)
        swarm = Swarm(**settings)
        flags, key = byzantine_flags(attack, len(swarm)), (seed, attack, swarm["max-byzantine"])
        if key not in self._objectives:
            if len(self._objectives) >= 2 * self._budget["tuning_seeds"]:  # each one has a copy of the data
                del self._objectives[next(iter(self._objectives))]
            self._objectives[key] = objective_of(self._X, self._y, swarm, flags)
            optimum_of(self._objectives[key])
        objective = self._objectives[key]
        return Trial(swarm, objective, transport, attack, flags, start_model(start, self._X, objective))

    def _score(self, contestant: Contestant, asked: Any, measure: Measure | None, **changes: Any) -> Trial | None:
        """Run and score a p2p_trial. Return None if the library rejects a value that the tuner generated."""
        settings = {**contestant.filled(text(asked.text)), **changes}
        try:
            trial = self._trial(settings, asked.seed)
        except Exception as error:
            if asked.optional and isinstance(error, Error):
                return None
            error.add_note(
                f"in the trial of {contestant.label!r} with {settings['method']} and the seed {asked.seed}"
            )
            raise
        asked.score, asked.shortfall = (measure.score(trial), measure.shortfall(trial)) if measure else (0, 0)
        if measure and contestant.label != CONTROL:  # the control has no further rounds
            asked.bound = measure.bound(trial)
        return trial

    def _begin(self, contestants: list[Contestant], maximise: bool, **budget: int) -> Any:
        strings = [[ffi.new("char[]", word.encode()) for word in (c.label, c.text())] for c in contestants]
        table = ffi.new("p2p_contestant[]", [(*pair, maximise) for pair in strings])
        config = sized("p2p_comparison_config", **{**self._budget, **budget})
        return new("p2p_comparison", lib.p2p_comparison_new, table, len(table), config)

    def pilot(self, contestant: Contestant) -> Trial:
        """Run one round with the first value of each grid. It finds mistakes before the long runs."""
        handle = self._begin([contestant], False, candidates=1)
        return self._score(contestant, _next_trials(handle)[0], None, rounds=1)

    def control(self, settings: dict[str, Any]) -> list[Contestant]:
        """Return the baseline that trains alone and averages once, or [] if the problem (such as a VI) has none."""
        method = f"local-sgd:step=auto*{{1}},tau={min(settings['rounds'], _LOCAL_STEPS_MAX)}"
        shared = {key: settings[key] for key in ("nodes", *PROBLEM_SETTINGS) if key in settings}
        control = Contestant(CONTROL, {**shared, "topology": "star", "method": method, "rounds": 1, "tolerance": 0})
        try:
            self.pilot(control)
        except (InvalidArgument, NotSupported) as error:
            _logger.warning("compare: the row %r is omitted: %s", CONTROL, error)
            return []
        return [control]

    def run(self, contestants: list[Contestant], measure: Measure) -> tuple[Any, list[list[Trial]]]:
        """Return the complete p2p_comparison, and the measuring trials of each contestant."""
        handle, measured = self._begin(contestants, measure.maximise), [[] for _ in contestants]
        while trials := _next_trials(handle):
            _logger.info("compare: %d runs for %s", len(trials), "measuring" if trials[0].measuring else "tuning")
            for asked in sorted(trials, key=lambda asked: asked.seed):
                trial = self._score(contestants[asked.contestant], asked, measure)
                if asked.measuring:
                    measured[asked.contestant].append(trial)
        return handle, measured


def _next_trials(handle: Any) -> list[Any]:
    trials, count = ffi.new("p2p_trial **"), ffi.new("size_t *")
    check(lib.p2p_comparison_next(handle, trials, count))
    return [trials[0] + i for i in range(count[0])]
