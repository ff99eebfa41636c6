"""The copies between a CUDA device and the node. The device is simulated, so streams and kernels are not tested."""

import numpy as np
import pytest

torch = pytest.importorskip("torch")

from processes import run
from torch import nn
from training import exact_swarm, flat

import p2popt
from p2popt.torch import Optimizer

DEVICE = torch.device("cpu", 1)


class Remote(torch.Tensor):
    """Like a CUDA tensor, it refuses numpy and operands on the CPU. A copy to the CPU must block."""

    is_cuda, device = True, DEVICE

    def __deepcopy__(self, _memo):
        return self.clone()

    @classmethod
    def __torch_function__(cls, function, _types, arguments=(), keywords=None):
        name, keywords = function.__name__, keywords or {}
        local = [a for a in arguments if type(a) is torch.Tensor and a.dim() > 0]
        assert name != "numpy" and not keywords.get("non_blocking") and (name == "copy_" or not local), name
        with torch._C.DisableTorchFunction():
            result = function(*arguments, **keywords)
            if name == "cpu" or (name == "as_tensor" and keywords["device"] == "cpu"):
                return result.as_subclass(torch.Tensor).clone()
            keeps_type = type(result) is not torch.Tensor or name == "copy_"
            return result if keeps_type else result.as_subclass(cls)


@pytest.fixture
def pinned(monkeypatch):
    """Make `to(DEVICE)` work. Return the sizes of the pinned tensors."""

    def empty(*size, pin_memory=False, allocate=torch.empty, **keywords):
        sizes.extend(size if pin_memory else ())
        return allocate(*size, **keywords)

    def to(tensor, *arguments, convert=torch.Tensor.to, **keywords):
        if any(argument is DEVICE for argument in arguments):
            return tensor.clone().as_subclass(Remote)
        return convert(tensor, *arguments, **keywords)

    sizes = []
    monkeypatch.setattr(torch, "empty", empty)
    monkeypatch.setattr(torch.Tensor, "to", to)
    return sizes


@pytest.mark.parametrize("dtype", [torch.float32, torch.bfloat16])
@pytest.mark.parametrize("method", ["sgd", "dgd:order=atc"])
def test_a_device_changes_no_result(method, dtype, pinned):
    """The run has frozen parameters, statistics, a checkpoint and unfreezing."""

    def part(swarm, device, steps, saved):
        model = nn.ParameterList(torch.full([16], 1.0 + swarm.rank, dtype=dtype).to(device) for _ in range(4))
        model[0].requires_grad_(False)
        model.register_buffer("statistics", torch.zeros(2).to(device))
        optimizer = Optimizer(torch.optim.SGD(model.parameters(), lr=1, momentum=0.5), model, swarm, every=2)
        for target, state in zip([model, optimizer], saved):
            target.load_state_dict(state)
        for step in steps:
            optimizer.zero_grad()
            model[0].requires_grad_(step > 14)
            sum((1 + swarm.rank) * parameter.sum() for parameter in model).backward()
            model.statistics += swarm.rank
            optimizer.step()
        saved = [{name: value.clone() for name, value in model.state_dict().items()}, optimizer.state_dict()]
        mean = optimizer.mean(model[1].sum()).item()
        optimizer.leave()
        assert all(parameter.device == device for parameter in model)
        return [mean, *flat(model)], saved

    def node(swarm, device):
        _, saved = part(swarm, device, range(11), [])
        values, _ = part(second.replace(rank=swarm.rank), device, range(11, 18), saved)
        # Each run pins a buffer for 3 trainable parameters of 16 entries. Unfreezing the fourth needs a larger one.
        assert pinned == ([48, 48, 64] if device is DEVICE else [])
        return values

    first, second = (exact_swarm(method=method, chunk_size=64) for _ in range(2))
    results = [run(lambda swarm: node(swarm, device), first) for device in (DEVICE, torch.device("cpu"))]
    assert np.array_equal(*results)
