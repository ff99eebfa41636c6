"""Several optimizers that act as one."""

import collections
from typing import Any, Callable, Sequence

import torch

from ..errors import InvalidArgument


class Several:
    """A method that is not defined here is called for each optimizer that has it, and returns the list of results."""

    def __init__(self, optimizers: Sequence[torch.optim.Optimizer]) -> None:
        self.optimizers = list(optimizers)

    def __getattr__(self, name: str) -> Any:
        optimizers = () if name.startswith("__") else self.optimizers  # pickle and copy probe an empty object
        members = [getattr(optimizer, name) for optimizer in optimizers if hasattr(optimizer, name)]
        if not members or not all(map(callable, members)):
            raise AttributeError(f"the optimizers have no method {name!r}")
        return lambda *arguments, **keywords: [member(*arguments, **keywords) for member in members]

    @property
    def param_groups(self) -> list[dict[str, Any]]:
        return [group for optimizer in self.optimizers for group in optimizer.param_groups]

    @property
    def state(self) -> collections.ChainMap:
        return collections.ChainMap(*(dict(optimizer.state) for optimizer in self.optimizers))

    @property
    def defaults(self) -> dict[str, Any]:
        """Only the options that all optimizers have, because a scheduler sets them in each group."""
        first, *others = (optimizer.defaults for optimizer in self.optimizers)
        return {key: value for key, value in first.items() if all(key in defaults for defaults in others)}

    def step(self, closure: Callable[[], Any] | None = None) -> Any:
        with torch.enable_grad():
            loss = closure() if closure else None
        for optimizer in self.optimizers:
            optimizer.step()
        return loss

    def add_param_group(self, _param_group: dict[str, Any]) -> None:
        raise InvalidArgument("there are several optimizers: call add_param_group of one of them")

    def state_dict(self) -> dict[str, Any]:
        return {"optimizers": [optimizer.state_dict() for optimizer in self.optimizers]}

    def load_state_dict(self, state_dict: dict[str, Any]) -> None:
        for optimizer, state in zip(self.optimizers, state_dict["optimizers"], strict=True):
            optimizer.load_state_dict(state)


def members_of(optimizer: Any) -> list[torch.optim.Optimizer]:
    return optimizer.optimizers if isinstance(optimizer, Several) else [optimizer]
