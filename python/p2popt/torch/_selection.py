"""The choice of the parameters that an optimizer trains."""

import operator

import torch

_CHECKED = 64  # trained parameters in each round; a check takes 40 ns
_requires_grad = operator.attrgetter("requires_grad")


def parameters_of(optimizer: torch.optim.Optimizer) -> list[torch.Tensor]:
    return [parameter for group in optimizer.param_groups for parameter in group["params"]]


def mask_of(optimizer: torch.optim.Optimizer) -> list[bool]:
    return list(map(_requires_grad, parameters_of(optimizer)))


class Selection:
    """The parameters of an optimizer at the start of a run. `mask` is True for the trained ones."""

    def __init__(self, optimizer: torch.optim.Optimizer, mask: list[bool] | None) -> None:
        self._optimizer, self._parameters = optimizer, parameters_of(optimizer)
        self.mask: list[bool] = mask or mask_of(optimizer)
        self._trained = [p for p, trained in zip(self._parameters, self.mask) if trained]
        self._frozen = [p for p, trained in zip(self._parameters, self.mask) if not trained]
        for parameter in self._frozen:
            if not parameter.requires_grad:
                parameter.grad = None  # even with a gradient of zeros, the momentum of each node would move it

    def split(self, parameters: dict[str, torch.Tensor]) -> tuple[dict[str, torch.Tensor], list[torch.Tensor]]:
        """Return the trained parameters by name, and the other ones, in the order of the model's `parameters`."""
        names = {p: name for name, p in parameters.items()}
        names.update({p: f"optimizer.{i}" for i, p in enumerate(self._parameters) if p not in names})
        chosen = set(self._trained)
        trained = {name: p for p, name in names.items() if p in chosen and p.numel() > 0}
        return trained, [p for p, name in names.items() if name not in trained]

    def has_changed(self, round: int) -> bool:
        """Return whether the set of trained parameters has changed.

        An added or unfrozen parameter is detected at once, because it would drift apart between nodes. A newly frozen
        one is still exchanged, so these are checked in rotation, in the same order at all nodes.
        """
        count = sum([len(group["params"]) for group in self._optimizer.param_groups])
        if count != len(self.mask) or any(map(_requires_grad, self._frozen)):
            return True
        turns = 1 + (len(self._trained) - 1) // _CHECKED
        return not all(map(_requires_grad, self._trained[round % turns :: turns]))
