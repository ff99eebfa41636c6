"""Matches the tensors of two replicas by name, because the order in which a script registers them can differ between
processes, as for a ModuleDict that is built from a set."""

import hashlib
import re
from typing import Any, Callable, Iterable

import torch

from ..swarm import Swarm

TABLES = torch.nn.Embedding, torch.nn.EmbeddingBag
# These wrappers may be used at only some nodes: nn.DataParallel, torch.compile and activation checkpointing.
_WRAPPERS = re.compile(r"^module\.|\b(_orig_mod|_checkpoint_wrapped_module)\.")


def plain(name: str) -> str:
    """Return the name that a tensor has without any wrappers."""
    return _WRAPPERS.sub("", name)


def _place(name: str, module: torch.nn.Module) -> tuple[Any, ...]:
    """Come close to the order of the forward pass, because gradients are sent from the last one to the first while
    the backward pass runs: embeddings come first, and layer 9 precedes layer 10."""
    parts = re.split(r"([0-9]+)", plain(name).removesuffix("weight"))
    return not isinstance(module, TABLES), [int(part) if i % 2 else part for i, part in enumerate(parts)], plain(name)


def _sorted(model: torch.nn.Module, members: Callable[..., Any]) -> dict[str, torch.Tensor]:
    """A tensor with several names gets the first one in this order."""
    found = [
        (_place(name, module), name, tensor)
        for path, module in model.named_modules(remove_duplicate=False)
        for name, tensor in members(module, prefix=path, recurse=False)
    ]
    names: dict[torch.Tensor, str] = {}
    for _, name, tensor in sorted(found, key=lambda entry: entry[0]):
        names.setdefault(tensor, name)
    return {name: tensor for tensor, name in names.items()}


def sorted_parameters(model: torch.nn.Module) -> dict[str, torch.Tensor]:
    return _sorted(model, torch.nn.Module.named_parameters)


def sorted_buffers(model: torch.nn.Module) -> dict[str, torch.Tensor]:
    return _sorted(model, torch.nn.Module.named_buffers)


def persistent(model: torch.nn.Module, buffers: Iterable[tuple[str, torch.Tensor]]) -> list[str]:
    """Return the names of those buffers that are dense and belong to the model's state_dict."""
    saved = set(map(plain, model.state_dict()))
    return [name for name, buffer in buffers if plain(name) in saved and buffer.layout == torch.strided]


def requiring(swarm: Swarm, names: Iterable[str]) -> Swarm:
    """Return a copy of the swarm that refuses nodes whose tensors have other names."""
    digest = hashlib.sha256("\n".join(map(plain, names)).encode()).digest()
    return swarm.replace(_tensor_names=int.from_bytes(digest[:8], "little"))


def group_names(optimizer: Any, names: dict[torch.Tensor, str]) -> list[list[str]]:
    """Return the names in each parameter group. A parameter that is not in `names` is known by its position."""
    groups = (enumerate(group["params"]) for group in getattr(optimizer, "param_groups", ()))
    return [[plain(names.get(parameter, str(i))) for i, parameter in group] for group in groups]


def have_same_names(groups: list[list[str]], others: list[list[str]]) -> bool:
    return [sorted(group) for group in groups] == [sorted(group) for group in others]


def in_own_order(state: dict[str, Any], groups: list[list[str]], own: list[list[str]]) -> dict[str, Any]:
    """Reorder the state_dict of an optimizer with the names `groups`, which torch loads by position, for one with
    the names `own`."""
    if groups == own:
        return state
    reordered = []
    for group, names, own_names in zip(state["param_groups"], groups, own):
        places = {name: i for i, name in enumerate(names)}
        lists = {key: group[key] for key in ("params", "param_names") if key in group}
        reordered.append(group | {key: [items[places[name]] for name in own_names] for key, items in lists.items()})
    return state | {"param_groups": reordered}
