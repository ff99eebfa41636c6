"""Checks and messages for common mistakes of a training script."""

import gc
import logging
import sys

import torch
from torch.nn.parallel import DistributedDataParallel

from ..errors import InvalidArgument, NotSupported

SAME_BATCHES = (
    "node %d has the same gradients as other nodes, so they probably draw the same batches: "
    "give each node its own data, or add swarm.rank to the seed of the batches"
)
OTHER_WEIGHTS = (
    "node %d discards its weights and adopts the different weights of %s: "
    "load the same weights, or set the same seed for the model, at all nodes"
)
OTHER_FILE = "node %d loaded the checkpoint of node %d"
_SITE = "for several devices in a site, use p2popt.torch.DataParallel(DistributedDataParallel(model), swarm)"

logger = logging.getLogger("p2popt")


def check_type(value: object, kind: type) -> None:
    if not isinstance(value, kind):
        raise TypeError(f"argument of type {type(value).__name__}: expected {kind.__name__}")


def check_buffers(buffers: str) -> None:
    if buffers not in ("mean", "local"):
        raise InvalidArgument(f"buffers={buffers!r}: expected 'mean' or 'local'")


def is_instance(value: object, module: str, name: str) -> bool:
    """Like isinstance, but without importing the module: if it is not loaded, the class has no instances."""
    return isinstance(value, getattr(sys.modules.get(module), name, ()))


def check_model(model: torch.nn.Module) -> None:
    """Reject sharded, replicated and lazy models, because a node needs sole ownership of complete parameters."""
    check_type(model, torch.nn.Module)
    sharded = [n for n, p in model.named_parameters() if is_instance(p, "torch.distributed.tensor", "DTensor")]
    for name, module in model.named_modules(prefix="model"):
        if is_instance(module, "torch.distributed.fsdp", "FullyShardedDataParallel"):
            sharded.append(name)
        if isinstance(module, DistributedDataParallel):
            raise NotSupported(f"{name} is a DistributedDataParallel, whose replicas would drift apart: {_SITE}")
    if sharded:
        raise NotSupported(f"{sharded[0]} is sharded, but a node needs whole parameters: {_SITE}")
    if any(map(torch.nn.parameter.is_lazy, model.parameters())):
        raise InvalidArgument("the model has lazy parameters: run one forward pass before you use p2popt")


def check_no_outer_ddp(model: torch.nn.Module) -> None:
    """Reject a model inside DDP. A module does not know its wrappers, so they are found via the garbage collector."""
    if not torch.distributed.is_available() or not torch.distributed.is_initialized():
        return
    gc.collect()
    parameters = set(model.parameters())
    for ddp in gc.get_objects():
        if issubclass(type(ddp), DistributedDataParallel) and ddp is not model and parameters & set(ddp.parameters()):
            raise NotSupported(
                f"a DistributedDataParallel has the model, and its replicas would drift apart: {_SITE}"
            )
