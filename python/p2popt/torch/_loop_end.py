"""Warnings for a script whose loop ends later than those of the other nodes."""

from ._mistakes import logger

_OWN_COUNTER = (
    "node %d jumped from round %d to round %d of the swarm, but the script does not read %s: "
    "let it end the loop, because a separate step counter makes this node train alone at the end"
)
_ALONE = "node %d trains alone from round %d, because all its neighbours have left: let %s end the loop%s"


class LoopEnd:
    """Warns, once each, about a script that counts its own steps and about a node that trains alone.

    `progress` names the attributes that report the swarm's progress, and `uneven` is the advice for nodes with
    different amounts of data. If it is empty, training alone is legitimate and causes a warning only after the node
    has skipped rounds.
    """

    def __init__(self, rank: int, progress: str, uneven: str = "") -> None:
        self._rank, self._progress, self._uneven = rank, progress, uneven
        self._jump: tuple[int, int] | None = None
        self._may_count_itself, self._was_alone = True, False

    def note_read(self) -> None:
        """The script has read the progress of the swarm."""
        self._may_count_itself = False

    def note_start(self, earlier: int, round: int) -> None:
        """The node has connected in this round. It had `earlier` rounds before."""
        if round > earlier:
            self._jump = earlier, round

    def note_round(self, round: int, is_alone: bool) -> None:
        """A round is complete. The script has two rounds after a jump to read the progress."""
        if self._may_count_itself and self._jump and round > self._jump[1] + 1:
            self._may_count_itself = False
            logger.warning(_OWN_COUNTER, self._rank, *self._jump, self._progress)
        if is_alone and not self._was_alone and (self._jump or self._uneven):
            self._was_alone = True
            logger.warning(_ALONE, self._rank, round, self._progress, self._uneven)
