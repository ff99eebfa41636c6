"""The dual vector in the gradients of SGD and of adaptive optimizers, and their second moments; see p2popt/loop.h."""

import contextlib
import dataclasses
import functools
from typing import Any, Iterator

import numpy as np
import torch

from ..node import OptimiserArrays
from ._several import members_of
from ._vector import Vector, real

_ADAM = torch.optim.Adam, torch.optim.AdamW, torch.optim.NAdam
# The optimizers that divide by the root of a second moment, and its name in their state.
_MOMENTS = {_ADAM: "exp_avg_sq", torch.optim.RMSprop: "square_avg", torch.optim.Adagrad: "sum"}


def _moment_of(optimizer: torch.optim.Optimizer) -> str | None:
    return next((name for kind, name in _MOMENTS.items() if isinstance(optimizer, kind)), None)


def is_correctable(optimizer: torch.optim.Optimizer) -> bool:
    """Centred RMSprop subtracts a local mean from its second moment, which could make a mixed one negative."""
    are_known = all(isinstance(each, torch.optim.SGD) or _moment_of(each) for each in members_of(optimizer))
    return are_known and not any(group.get("centered") for group in optimizer.param_groups)


@dataclasses.dataclass
class _Layer:
    parameter: torch.Tensor
    optimizer: torch.optim.Optimizer
    group_index: int  # load_state_dict replaces the groups
    dual: torch.Tensor  # in the memory of the node
    squares: torch.Tensor
    on_device: torch.Tensor | None = None  # the dual vector, like the parameter

    @property
    def group(self) -> dict[str, Any]:
        return self.optimizer.param_groups[self.group_index]

    @property
    def is_adam(self) -> bool:
        return isinstance(self.optimizer, _ADAM)

    @functools.cached_property
    def moment_name(self) -> str | None:
        return _moment_of(self.optimizer)

    @property
    def state(self) -> dict[str, Any]:
        return self.optimizer.state.get(self.parameter, {})

    def rate_and_lag(self) -> tuple[float, float]:
        """Return the length of a step for a constant gradient of size 1, and the steps by which the momentum lags."""
        group = self.group
        beta = float(group["betas"][0] if self.is_adam else group.get("momentum", 0))
        terms = 1 / (1 - beta) if beta < 1 else 1  # the sum of the powers of beta
        gain = 1 if self.is_adam or beta == 0 else terms * (1 - group.get("dampening", 0))
        return gain * float(group["lr"]), terms - 1

    def moment(self) -> tuple[torch.Tensor, float] | None:
        """Return the second moment and its bias correction, or None for SGD and before the first gradient."""
        name = "max_exp_avg_sq" if self.group.get("amsgrad") else self.moment_name
        if name not in self.state:
            return None
        if not self.is_adam:
            return real(self.state[name]), 1
        return real(self.state[name]), 1 - float(self.group["betas"][1]) ** float(self.state["step"])

    def corrected(self) -> torch.Tensor | None:
        """Return the gradient plus the dual vector. A parameter that no site uses keeps its gradient None."""
        if self.on_device is None:
            is_complex = self.parameter.is_complex()
            dual = torch.view_as_complex(self.dual.clone()) if is_complex else self.dual
            self.on_device = dual.to(self.parameter.device, self.parameter.dtype)
        gradient, sign = self.parameter.grad, -1 if self.group.get("maximize") else 1
        if gradient is None and not self.dual.any():
            return None
        if gradient is None or gradient.is_sparse:
            dense = torch.zeros_like(self.parameter).add_(self.on_device, alpha=sign)
            return dense if gradient is None else dense.add_(gradient)
        return torch.add(gradient.detach(), self.on_device, alpha=sign, out=self._spare(gradient))

    def restore(self, gradient: torch.Tensor | None) -> None:
        """Restore the application's gradient, allowing for a hook or subclass that called zero_grad during the
        step."""
        used = self.parameter.grad
        if used is None:
            return
        begins_with_zero = used[(0,) * used.dim()] == 0  # this mostly saves a pass over all entries
        if gradient is not None and begins_with_zero and not real(used).any():
            gradient.detach().zero_()
        self.parameter.grad = gradient

    def _spare(self, gradient: torch.Tensor) -> torch.Tensor:
        """Return scratch space. `squares` is idle between rounds, and reusing it saves an allocation in each step."""
        fits = (gradient.dtype, gradient.device) == (self.squares.dtype, self.squares.device)
        return self.squares if fits and gradient.is_contiguous() else torch.empty_like(gradient)


class Correction:
    """The arrays that the optimizers share with the node. They take no memory unless the method uses them."""

    def __init__(self, optimizer: torch.optim.Optimizer, vector: Vector) -> None:
        has_squares = any(map(_moment_of, members_of(optimizer)))
        dual, squares = (np.zeros(vector.x.size, vector.x.dtype) for _ in range(2))
        self.shared = OptimiserArrays(dual, np.zeros(len(vector.parameters)), squares if has_squares else None)
        places = {
            parameter: (each, index)
            for each in members_of(optimizer)
            for index, group in enumerate(each.param_groups)
            for parameter in group["params"]
        }
        pieces = zip(vector.parameters, vector.split(dual), vector.split(squares))
        self._layers = [_Layer(p, *places[p], d, v) for p, d, v in pieces]
        self.rates = [0.0] * len(self._layers)  # the sums of the steps of this round
        self._are_mixed = False  # whether the last round mixed the second moments

    @contextlib.contextmanager
    def applied(self) -> Iterator[None]:
        """Substitute corrected gradients for one step, leaving the application's gradient tensors unchanged."""
        trained = [
            (i, layer, layer.parameter.grad) for i, layer in enumerate(self._layers) if layer.parameter.requires_grad
        ]
        try:
            for _, layer, _ in trained:
                layer.parameter.grad = layer.corrected()
            yield
        finally:
            for _, layer, gradient in trained:
                layer.restore(gradient)
        for index, layer, _ in trained:
            rate, lag = layer.rate_and_lag()
            self.rates[index] += rate if self.rates[index] > 0 else rate * (1 + lag)

    def store(self) -> None:
        """Pass the rates and second moments to the node before a round. These are at least eps^2, and SGD uses 1."""
        self.shared.rates[:], self.rates = self.rates, [0.0] * len(self._layers)
        self._are_mixed = self.shared.uses_second_moments
        for layer in self._layers if self._are_mixed else ():
            least = layer.group["eps"] ** 2 if layer.moment_name else 1
            if moment := layer.moment():
                layer.squares.copy_(moment[0]).div_(moment[1]).clamp_(min=least)
            else:
                layer.squares.fill_(least)

    def load(self, steps: int) -> None:
        """Load the mixed second moments after a round. For a node that has just joined, `steps` is their age."""
        for layer in self._layers:
            layer.on_device = None
            if not self._are_mixed or not layer.moment():
                continue
            if layer.is_adam and steps > layer.state["step"]:  # else Adam would soon forget them
                layer.state["step"] += steps - layer.state["step"]
            moment, bias = layer.moment()
            moment.copy_(layer.squares.mul_(bias))
