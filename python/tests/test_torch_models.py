"""DataParallel and Optimizer take the models that people write: tensors in any order, buffers that change their values
or shapes, and outputs of any class. The model stays an ordinary module.
"""

import copy
import io
import pickle
from pathlib import Path

import numpy as np
import pytest

torch = pytest.importorskip("torch")

from processes import run  # noqa: E402
from torch import nn  # noqa: E402
from torch.ao import quantization  # noqa: E402
from torch.autograd import forward_ad  # noqa: E402
from training import accuracy, exact_swarm, flat, loss_of, momentum, network, samples, train  # noqa: E402

import p2popt  # noqa: E402
from p2popt.torch import DataParallel, Optimizer  # noqa: E402

both = pytest.mark.parametrize("wrapper", [DataParallel, Optimizer])
pytestmark = pytest.mark.filterwarnings("ignore::UserWarning", "ignore::DeprecationWarning", "ignore::FutureWarning")


def attach(wrapper, model, optimizer, swarm):
    """Return the object that has the method leave, and the optimizer to use."""
    if wrapper is Optimizer:
        return (Optimizer(optimizer, model, swarm),) * 2
    sync = DataParallel(model, swarm)
    sync.register(optimizer)
    return sync, optimizer


def step(optimizer, loss):
    optimizer.zero_grad()
    loss().backward()
    optimizer.step()


def by_name(model):
    return {name: tensor.tolist() for name, tensor in model.state_dict().items()}


def crash(handle):
    """Simulated nodes have no process to kill."""
    if isinstance(handle, Optimizer):
        handle._connection.replica.node.suspend()
    else:
        handle.close()


def with_restart(life, rounds):
    """Return life(swarm, last) of three nodes, of which node 2 crashes after round 10 and begins again."""

    def node(swarm, rank):
        if rank == 2:
            crash(life(swarm, 10)[0])
        handle, model = life(swarm, rounds)
        handle.leave()
        return by_name(model)

    return p2popt.simulate(3, compute="1s", topology="complete").run(node)


# ---- names

SLOPES = {"right": 3.0, "left": 1.0, "middle": -2.0}
ORDERS = [list(SLOPES), ["middle", "right", "left"], ["left", "middle", "right"]]


class Head(nn.Module):
    def __init__(self, slope):
        super().__init__()
        self.slope, self.weight = slope, nn.Parameter(torch.zeros(2))
        self.frozen = nn.Parameter(torch.full([2], slope), requires_grad=False)
        self.register_buffer("table", torch.full([2, 2], slope))
        self.register_buffer("running", torch.zeros(2))

    def forward(self):
        self.running.lerp_(torch.full([2], self.slope), 0.5)
        return (self.weight - self.slope).square().sum()


class Heads(nn.ModuleDict):
    """After training, every tensor of a head is full of its slope."""

    def __init__(self, order):
        super().__init__({name: Head(SLOPES.get(name, 0.0)) for name in order})

    def forward(self):
        return sum(head() for head in self.values())


def assert_slopes(values):
    for name, value in values.items():
        np.testing.assert_allclose(value, SLOPES[name.partition(".")[0]], atol=0.02, err_msg=name)


@both
def test_tensors_are_matched_by_name_also_after_a_restart(wrapper, caplog):
    """With the momentum of other tensors, the node that returns to DataParallel would drift, and say so."""

    def life(swarm, last):
        model = Heads(ORDERS[swarm.rank])
        handle, optimizer = attach(wrapper, model, momentum(model), swarm)
        while handle.round < last:
            step(optimizer, model)
        return handle, model

    for values in with_restart(life, 150):
        assert_slopes(values)
    assert "drifted" not in caplog.text and "different model" not in caplog.text


@both
@pytest.mark.parametrize("kind", ["parameter", "buffer"])
def test_other_names_are_refused(wrapper, kind):
    def node(swarm, rank):
        model = Heads(["left", ["right", "other"][rank]] if kind == "parameter" else ["left"])
        model.register_buffer(f"extra{rank if kind == 'buffer' else 0}", torch.zeros(2))
        attach(wrapper, model, momentum(model), swarm)[0].connect()

    with pytest.raises(p2popt.Refused, match="parameter and buffer names"):
        p2popt.simulate(2).run(node)


@both
def test_a_tied_weight_and_a_wrapper_do_not_change_the_names(wrapper):
    def node(swarm, rank):
        heads = Heads(ORDERS[rank])
        heads["left"].weight = heads["right"].weight
        model = nn.DataParallel(heads) if rank else heads
        handle, optimizer = attach(wrapper, model, momentum(model), swarm)
        for _ in range(150):
            step(optimizer, model)
        handle.leave()
        return heads["left"].weight.tolist() + heads["middle"].weight.tolist()

    np.testing.assert_allclose(p2popt.simulate(2).run(node), [[2, 2, -2, -2]] * 2, atol=0.02)


def train_heads(swarm, order, steps, saved=None):
    """Return the model, and the checkpoint after the steps."""
    model = Heads(order)
    optimizer = Optimizer(torch.optim.Adam(model.parameters(), 0.1), model, swarm)
    if saved:
        model.load_state_dict(saved["model"])
        optimizer.load_state_dict(saved["optimizer"])
    for _ in range(steps):
        step(optimizer, lambda: (1 + swarm.rank) * model())
    checkpoint = copy.deepcopy({"model": model.state_dict(), "optimizer": optimizer.state_dict()})
    optimizer.leave()
    return by_name(model), checkpoint


def test_a_checkpoint_resumes_with_another_order_but_not_with_other_names():
    whole = p2popt.simulate(2).run(lambda swarm, _: train_heads(swarm, ORDERS[0], 22)[0])
    saved = p2popt.simulate(2).run(lambda swarm, _: train_heads(swarm, ORDERS[0], 10)[1])
    assert p2popt.simulate(2).run(lambda swarm, rank: train_heads(swarm, ORDERS[1], 12, saved[rank])[0]) == whole
    model = Heads(["left", "right", "other"])
    optimizer = Optimizer(torch.optim.Adam(model.parameters()), model, p2popt.Swarm(2, rank=0))
    with pytest.raises(p2popt.InvalidArgument, match="other parameter names"):
        optimizer.load_state_dict(saved[0]["optimizer"])


def test_a_checkpoint_of_release_0_11_resumes():
    """The file has the checkpoints of train_heads(swarm, ORDERS[0], 10), and its models after 22 steps.

    The method starts anew, which may cost one step of 0.1. The heads differ by far more, if their order is mistaken.
    """
    old = torch.load(Path(__file__).parent / "checkpoints/optimizer-0.11.0.pt")
    later = p2popt.simulate(2).run(lambda swarm, rank: train_heads(swarm, ORDERS[0], 5, old["saved"][rank])[1])
    for values in p2popt.simulate(2).run(lambda swarm, rank: train_heads(swarm, ORDERS[0], 7, later[rank])[0]):
        for name, value in values.items():
            np.testing.assert_allclose(value, old["whole"][name], atol=0.1, err_msg=name)


# ---- buffers


class Codebook(nn.Module):
    """The book is the running mean of the inputs from step `start` on. It is written through `data`."""

    def __init__(self, start, has_vector):
        super().__init__()
        self.weight, self.steps, self.start = nn.Parameter(torch.ones(2)), 0, start
        self.register_buffer("sums", torch.zeros(2, 2))
        self.register_buffer("mask", torch.full([2, 2], -torch.inf).triu())
        self.register_buffer("counts", torch.zeros(2) if has_vector else None)

    def forward(self, value):
        self.steps += 1
        if self.steps > self.start:
            self.sums.data.lerp_(torch.full([2, 2], value), 0.1)
        return self.weight.square().sum()


@both
@pytest.mark.parametrize("start, has_vector", [(0, True), (0, False), (21, True), (21, False)])
def test_a_matrix_that_changes_is_averaged(wrapper, start, has_vector):
    def life(swarm, last):
        model = Codebook(start, has_vector)
        handle, optimizer = attach(wrapper, model, momentum(model), swarm)
        while handle.round < last:
            step(optimizer, lambda: model(3.0 * swarm.rank))
        return handle, model

    first, *others = with_restart(life, 120)
    assert others == [first, first]
    np.testing.assert_allclose(first["sums"], 3, atol=0.05)


def test_a_robust_swarm_refuses_a_matrix_that_changes():
    def node(swarm, rank):
        model = Codebook(0, False)
        optimizer = Optimizer(momentum(model), model, swarm)
        for _ in range(3):
            step(optimizer, lambda: model(1.0))

    with pytest.raises(p2popt.NotSupported, match="buffer sums changes"):
        p2popt.simulate(4, topology="complete", max_byzantine=1).run(node)


class Growing(nn.Linear):
    def __init__(self, size):
        super().__init__(2, 2)
        self.register_buffer("cache", torch.zeros(size))

    def forward(self, size):
        if size:
            self.cache = torch.arange(float(size))
        return self.weight.square().sum()


@both
@pytest.mark.parametrize("first, sizes", [(1, (3, 0)), (2, (3, 3)), (1, (3, 4)), (2, (3, 0))])
def test_a_new_shape_is_adopted_unless_the_nodes_disagree(wrapper, first, sizes):
    """A node with the size 0 keeps its buffer, which only a placeholder with one entry may give up."""

    def node(swarm, rank):
        model = Growing(first)
        handle, optimizer = attach(wrapper, model, momentum(model), swarm)
        for _ in range(12):
            step(optimizer, lambda: model(sizes[rank]))
        handle.leave()
        return model.cache.tolist()

    if (first, sizes) in [(1, (3, 4)), (2, (3, 0))]:
        with pytest.raises(p2popt.NotSupported, match="buffer cache has got different shapes"):
            p2popt.simulate(2).run(node)
    else:
        assert p2popt.simulate(2).run(node) == [[0, 1, 2]] * 2


def quantised():
    model = nn.Sequential(quantization.QuantStub(), *network(), quantization.DeQuantStub())
    model.qconfig = quantization.get_default_qat_qconfig("fbgemm")
    return quantization.prepare_qat(model)


@both
@pytest.mark.parametrize("has_checkpoint", [False, True])
def test_quantisation_aware_training_survives_a_restart(wrapper, has_checkpoint):
    saved = {}

    def life(swarm, last):
        model = quantised()
        if has_checkpoint and swarm.rank in saved:
            model.load_state_dict(saved[swarm.rank])
        handle, optimizer = attach(wrapper, model, momentum(model), swarm)
        while handle.round < last:
            step(optimizer, lambda: loss_of(model, swarm.rank, handle.round))
        saved[swarm.rank] = copy.deepcopy(model.state_dict())
        return handle, model

    first, *others = with_restart(life, 60)
    floats = [name for name, tensor in saved[0].items() if tensor.is_floating_point()]
    assert all(other[name] == first[name] for other in others for name in floats)
    model = quantised()
    model.load_state_dict(saved[2])
    assert accuracy(model) > 0.9


# ---- outputs and transformations


class Box:
    def __init__(self, value, model):
        self.parts, self.model, self.weight, self.whole = [{"value": value}], model, model.weight, self


class Slots:
    __slots__ = "parts", "unset"

    def __init__(self, value, _model):
        self.parts = [{"value": value}]


class Boxed(nn.Linear):
    def forward(self, x):
        return self.kind(super().forward(x), self)


def boxed(kind):
    torch.manual_seed(0)
    model = Boxed(8, 2)
    model.kind = kind
    return model


def forward_mode(model, x):
    with forward_ad.dual_level():
        return forward_ad.unpack_dual(model(forward_ad.make_dual(x, torch.ones_like(x)))).tangent


def with_scaled_weights(model, x):
    return torch.func.functional_call(model, {name: 2 * p for name, p in model.named_parameters()}, (x,))


USES = {
    "own class": (lambda: boxed(Box), lambda model, x: model(x).parts[0]["value"]),
    "slots": (lambda: boxed(Slots), lambda model, x: model(x).parts[0]["value"]),
    "forward mode": (network, forward_mode),
    "func vmap": (network, lambda model, x: torch.func.vmap(model)(x)),
    "func jacrev": (network, lambda model, x: torch.func.vmap(torch.func.jacrev(model))(x)),
    "func hessian": (network, lambda model, x: torch.func.hessian(model)(x[0])),
    "func jvp": (network, lambda model, x: torch.func.jvp(model, (x,), (x,))[1]),
    "func functional_call": (network, with_scaled_weights),
}


@both
@pytest.mark.parametrize("use", USES)
def test_training_follows_the_mean_gradient(wrapper, use):
    if use.startswith("func") and not hasattr(torch, "func"):
        pytest.skip("needs torch 2")
    make, apply = USES[use]

    def descend(model, optimizer, ranks):
        for number in range(3):
            loss = sum(apply(model, samples(rank, number)[0]).square().mean() for rank in ranks) / len(ranks)
            step(optimizer, lambda: loss)

    def node(swarm):
        """This needs processes, because threads share the level of forward mode."""
        model = make()
        handle, optimizer = attach(wrapper, model, torch.optim.SGD(model.parameters(), 0.5), swarm)
        descend(model, optimizer, [swarm.rank])
        handle.leave()
        return flat(model)

    model = make()
    descend(model, torch.optim.SGD(model.parameters(), 0.5), [0, 1])
    np.testing.assert_allclose(run(node, exact_swarm()), [flat(model)] * 2, atol=1e-5)


def to_onnx(model, x):
    if hasattr(torch, "export"):
        pytest.importorskip("onnxscript")
    torch.onnx.export(model, (x,), io.BytesIO())
    return model


EXPORTS = {
    "script": lambda model, x: torch.jit.script(model),
    "script of a parent": lambda model, x: torch.jit.script(nn.Sequential(model)),
    "trace": torch.jit.trace,
    "onnx": to_onnx,
    "export": lambda model, x: torch.export.export(model, (x,)).module(),
    "strict export": lambda model, x: torch.export.export(model, (x,), strict=True).module(),
}


@both
@pytest.mark.parametrize("form", EXPORTS)
def test_one_node_exports_its_model_and_trains_on(wrapper, form):
    if "export" in form and not hasattr(torch, "export"):
        pytest.skip("needs torch 2")

    def node(swarm, rank, exports):
        model, x = network(), samples(0, 0)[0]
        handle, optimizer = attach(wrapper, model, momentum(model), swarm)
        for steps in range(0, 4), range(4, 8):
            train(model, optimizer, rank, steps)
            if exports and rank == 0:
                exported = EXPORTS[form](model, x)
                with torch.no_grad():
                    assert torch.allclose(exported(x), copy.deepcopy(model)(x))
        handle.leave()
        return by_name(model)

    plain, exporting = (p2popt.simulate(2).run(lambda *given: node(*given, exports)) for exports in (False, True))
    assert exporting == plain


@both
@pytest.mark.parametrize("form", EXPORTS)
def test_a_model_is_exported_before_its_first_forward_pass(wrapper, form):
    """Torch 2.10 fails a strict export while any global hook exists. A trace ends with a real forward pass."""
    if "export" in form and not hasattr(torch, "export"):
        pytest.skip("needs torch 2")

    def node(swarm, rank):
        model, x = network(rank), samples(0, 0)[0]
        handle, _ = attach(wrapper, model, momentum(model), swarm)
        if rank == 1:
            exported = EXPORTS[form](model, x)
            assert form in ("onnx", "trace") or torch.allclose(exported(x), own)
        output = model(x).tolist()
        handle.leave()
        return output

    own = network(1)(samples(0, 0)[0])
    assert p2popt.simulate(2).run(node) == [network(0)(samples(0, 0)[0]).tolist()] * 2


def parametrised(seed):
    model = network(seed)
    nn.utils.parametrize.register_parametrization(model[0], "weight", nn.Tanh())
    return model


def with_own_hook(seed):
    """The hook computes the weight from the parameters."""
    model = network(seed)
    nn.utils.weight_norm(model[0])
    return model


KINDS = {
    "plain": network,
    "parametrised": parametrised,
    "own hook": with_own_hook,
    "graph": lambda seed: torch.fx.symbolic_trace(network(seed)),
    "scripted": lambda seed: torch.jit.script(network(seed)),
}


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize("is_part", [False, True])
def test_any_module_of_the_model_connects_the_optimizer(kind, is_part):
    def output_of(model):
        return (next(model.children()) if is_part else model)(samples(0, 0)[0]).tolist()

    def node(swarm, rank):
        model = models[rank]
        names = [set(vars(module)) for module in model.modules()]
        optimizer = Optimizer(momentum(model), model, swarm)
        output = output_of(model)
        optimizer.leave()
        assert [set(vars(module)) for module in model.modules()] == names
        return output

    models = [KINDS[kind](rank) for rank in range(2)]
    assert p2popt.simulate(2).run(node) == [output_of(KINDS[kind](0))] * 2


@pytest.mark.parametrize("kind", ["plain", "parametrised", "graph"])
def test_copies_lack_the_hooks_of_optimizers_that_have_not_connected(kind):
    """One of the optimizers goes away, which must not uncover the hooks of the others."""

    def members(model):
        return [(set(vars(module)), len(module._forward_pre_hooks)) for module in model.modules()]

    model = KINDS[kind](0)
    plain = members(copy.deepcopy(model))
    optimizers = [Optimizer(momentum(model), model, exact_swarm(2, rank=0)) for _ in range(3)]
    del optimizers[0]
    assert members(copy.deepcopy(model)) == plain
    if kind != "parametrised":  # torch can neither pickle nor script it
        assert b"nullcontext" not in pickle.dumps(model)
        torch.jit.script(pickle.loads(pickle.dumps(model)))
        torch.jit.script(model)


@pytest.mark.parametrize("count", [1, 2])
def test_a_checkpoint_may_contain_a_scheduler_that_refers_to_the_optimizer(count):
    """In torch 1.13, the state of OneCycleLR has a bound method."""

    def node(swarm, rank):
        model = network()
        inner = [momentum(model)] if count == 1 else [momentum(model[:3]), momentum(model[3:])]
        optimizer = Optimizer(inner, model, swarm)
        scheduler = torch.optim.lr_scheduler.OneCycleLR(optimizer, 0.1, total_steps=20)
        train(model, optimizer, rank, range(4))
        scheduler.step()
        rate = optimizer.param_groups[0]["lr"]
        state, plain = pickle.loads(pickle.dumps((scheduler.state_dict(), optimizer)))
        scheduler.load_state_dict(state)
        scheduler.step()
        assert not isinstance(plain, Optimizer) and plain.param_groups[0]["lr"] == rate
        assert optimizer.param_groups[0]["lr"] > rate
        optimizer.leave()

    p2popt.simulate(2).run(node)


# ---- mistakes


def test_a_short_training_without_any_round_is_an_error():
    def node(swarm, rank):
        model = network()
        sync = DataParallel(model, swarm)
        with sync.no_sync():
            train(model, momentum(model), rank, range(3))
        sync.leave()

    with pytest.raises(p2popt.NotSupported, match="average no gradients"):
        p2popt.simulate(2).run(node)


@pytest.mark.parametrize("steps", [8, 10])
@pytest.mark.parametrize("method", [{}, {"method": "sgd"}])
def test_restored_weights_stay_and_are_no_update(method, steps):
    """Node 0 ends after two rounds, or in the third one. Its absurd weights would reach node 1 as an update."""

    def node(swarm, rank):
        model = network()
        optimizer = Optimizer(momentum(model), model, swarm, every=4)
        train(model, optimizer, rank, range(16 if rank else steps))
        if rank == 0:
            model.load_state_dict({name: torch.full_like(t, 100) for name, t in model.state_dict().items()})
        optimizer.leave()
        return flat(model)

    restored, other = p2popt.simulate(2, **method).run(node)
    assert (restored == 100).all() and abs(other).max() < 2


def train_with_clipping(swarm, rank, view):
    model = network()
    optimizer = Optimizer(momentum(model), model, swarm)
    for number in range(10):
        train(model, optimizer, rank, [number])
        for parameter in model.parameters():
            view(parameter).clamp_(-0.01, 0.01)
    return model, optimizer


VIEWS = pytest.mark.parametrize("view", [lambda p: p.data, lambda p: p.detach()], ids=["data", "detach"])


@VIEWS
def test_weights_that_are_clipped_after_each_step_end_equal(view):
    def node(swarm, rank):
        model, optimizer = train_with_clipping(swarm, rank, view)
        optimizer.leave()
        return by_name(model)

    first, second = p2popt.simulate(2).run(node)
    assert first == second


@VIEWS
def test_restored_weights_stay_although_the_script_clips(view):
    def node(swarm, rank):
        model, optimizer = train_with_clipping(swarm, rank, view)
        model.load_state_dict({name: torch.full_like(t, 1 + rank) for name, t in model.state_dict().items()})
        optimizer.leave()
        return flat(model)

    assert all((weights == 1 + rank).all() for rank, weights in enumerate(p2popt.simulate(2).run(node)))
