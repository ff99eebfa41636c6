"""p2popt.torch.Optimizer gives the same model as plain torch with averaged parameters.

run(node, swarm) calls node in one process per rank, and returns the results in the order of the ranks. exact_swarm()
has two nodes by default, which start from the model of node 0 and average their models exactly in each round.
network(seed) has linear layers at the indices 0, 3 and 5. Its task is easy, so an accuracy above 0.9 only shows that
training works, where guessing gives 0.5.
"""

import copy
import hashlib
import io
import json
import logging.handlers
import os
import pickle
import weakref

import numpy as np
import pytest

torch = pytest.importorskip("torch")

from processes import PATIENCE, context, local_swarm, run
from torch import nn
from training import accuracy, exact_swarm, flat, loss_of, momentum, network, saved_names, train

import p2popt
from p2popt.torch import Optimizer

STEPS = 12


def simulated():
    return p2popt.simulate(2, method="sgd", topology="complete", compressor="identity")


class Plain:
    """An ordinary training loop, which yields after each step. Each subclass adds one common practice."""

    model = staticmethod(network)
    optimizer = staticmethod(momentum)

    def backward(self, model, rank, step):
        loss_of(model, rank, step).backward()

    def steps(self, model, optimizer, rank):
        scheduler = torch.optim.lr_scheduler.OneCycleLR(optimizer, 0.05, total_steps=STEPS + 1)
        for step in range(STEPS):
            self.backward(model, rank, step)
            optimizer.step()
            optimizer.zero_grad()
            scheduler.step()
            yield


class Accumulation(Plain):
    def backward(self, model, rank, step):
        for part in range(2 if step == 7 else 3):
            loss_of(model, rank, 3 * step + part).backward()


class Clipping(Plain):
    def backward(self, model, rank, step):
        loss_of(model, rank, step).backward()
        nn.utils.clip_grad_norm_(model.parameters(), 1000 if step < 9 else 0.01)


class ClippingInClosure(Plain):
    """Lightning calls the optimizer in this way."""

    def steps(self, model, optimizer, rank):
        for step in range(STEPS):
            optimizer.step(lambda: (optimizer.zero_grad(), Clipping().backward(model, rank, step)))
            yield


class MixedPrecision(Plain):
    def backward(self, model, rank, step):
        with torch.autocast("cpu", torch.bfloat16):
            loss = loss_of(model, rank, step)
        (1024 * loss).backward()
        for parameter in model.parameters():
            parameter.grad.data /= 1024


class Groups(Plain):
    def optimizer(self, model):
        groups = [{"params": model[3:].parameters(), "weight_decay": 0.5}, {"params": model[0].parameters()}]
        return torch.optim.AdamW(groups)


class FrozenSharedUnused(Plain):
    def model(self, seed):
        model = network(seed)
        model[0].requires_grad_(False)
        model[2] = nn.Linear(16, 16)
        model[2].weight = model[3].weight
        model[4].unused = nn.Parameter(torch.randn(()))
        return model


class Unfreezing(Plain):
    def model(self, seed):
        model = network(seed)
        model[0].requires_grad_(False)
        return model

    def backward(self, model, rank, step):
        model[0].requires_grad_(step >= 4)
        loss_of(model, rank, step).backward()


class BatchNorm(Plain):
    def model(self, seed):
        return network(seed, nn.BatchNorm1d).double()


class ReplacedMemory(Plain):
    def backward(self, model, rank, step):
        model[3].weight.data = model[3].weight.data.t().contiguous().t()
        loss_of(model, rank, step).backward()


class Closure(Plain):
    def optimizer(self, model):
        return torch.optim.LBFGS(model.double().parameters(), lr=0.01, max_iter=2)

    def steps(self, model, optimizer, rank):
        def closure():
            optimizer.zero_grad()
            loss = loss_of(model, rank, 0)
            loss.backward()
            return loss

        for _ in range(6):
            assert optimizer.step(closure) > 0
            yield


def reference(loop, every):
    """Train two models without p2popt, average them after every `every` steps, and return the result."""
    models = [loop.model(0), loop.model(0)]
    loops = [loop.steps(model, loop.optimizer(model), rank) for rank, model in enumerate(models)]
    for done, _ in enumerate(zip(*loops), 1):
        for a, b in zip(*(model.state_dict().values() for model in models)):
            if done % every == 0:
                b.copy_(a.copy_((a + b) / 2))
    return flat(models[0])


@pytest.mark.parametrize("loop", [Plain, *Plain.__subclasses__()])
def test_loop(loop, every=np.int64(3)):
    def node(swarm):
        model = loop().model(swarm.rank)
        optimizer = Optimizer(loop().optimizer(model), model, swarm, every=every)
        list(loop().steps(model, optimizer, swarm.rank))
        optimizer.leave()
        return flat(model)

    first, second = run(node, exact_swarm(chunk_size=64))
    assert np.array_equal(first, second)
    assert first == pytest.approx(reference(loop(), every), abs=1e-3 if loop is MixedPrecision else 1e-5)


@pytest.mark.parametrize("k, part", [("1%", 2**20), ("100", 0)])
def test_automatic_parts_follow_the_layers_unless_they_share_a_count(k, part):
    """The default chunk size must give the same result as an explicit one: 2**20 bytes, which is one layer of 2**18
    floats, or 0 for no splitting if k counts the entries of the whole model.
    """

    def node(swarm):
        model = nn.ParameterList(torch.zeros(2**18) for _ in range(3))
        optimizer = Optimizer(torch.optim.SGD(model.parameters(), lr=1), model, swarm)
        for _ in range(4):
            optimizer.zero_grad()
            sum(parameter.sum() for parameter in model).backward()
            optimizer.step()
        optimizer.leave()
        return flat(model)

    swarm = exact_swarm().replace(method="sgd:step=1", compressor=f"randk:k={k}", granularity="layer")
    assert np.array_equal(run(node, swarm), run(node, swarm.replace(chunk_size=part)))


@pytest.mark.parametrize("dtype", [torch.float16, torch.bfloat16])
def test_half_precision_takes_two_bytes(dtype):
    """Four steps with the mean gradient 1.25 lead from 4 to -1, and send 4 * 10000 entries."""

    def node(swarm):
        model = nn.ParameterList([torch.full([10000], 4.0, dtype=dtype)])
        optimizer = Optimizer(torch.optim.SGD(model.parameters(), lr=1), model, swarm)
        optimizer.connect()
        for _ in range(4):
            model[0].grad = torch.full_like(model[0], 1 + swarm.rank / 2)
            optimizer.step()
        optimizer.leave()
        return model[0].dtype, set(flat(model)), optimizer.report.bytes_sent // 40000

    assert run(node, exact_swarm()) == [(dtype, {-1}, 2)] * 2


@pytest.mark.parametrize("second, size", [(torch.bfloat16, 2), (torch.float32, 3)])
@pytest.mark.parametrize(
    "method, compressor",
    [("sgd", "identity"), ("sgd", "topk:k=100%"), ("choco", "randk:k=100%"), ("sparseloco:up=topk:k=100%", "auto")],
)
def test_each_tensor_is_sent_in_its_type(method, compressor, second, size):
    """`size` is the mean number of bytes per entry, over 4 rounds of 20000 entries.

    Each step multiplies the standard normal parameters by 1 - 0.3 * 2 = 0.4.
    """

    def node(swarm):
        model = nn.ParameterList(torch.randn(10000).to(dtype) for dtype in (torch.bfloat16, second))
        optimizer = Optimizer(torch.optim.SGD(model.parameters(), lr=0.3), model, swarm)
        for _ in range(4):
            optimizer.zero_grad()
            sum(parameter.square().sum() for parameter in model).backward()
            optimizer.step()
        optimizer.leave()
        return optimizer.report.bits_sent / (8 * 4 * 20000), flat(model).std()

    settings = {"granularity": "layer"} if method == "choco" else {}
    for sent, deviation in run(node, local_swarm(2, method=method, compressor=compressor, **settings)):
        assert size <= sent < size + 0.2 and deviation == pytest.approx(0.4**4, rel=0.05)


@pytest.mark.parametrize("mixed", [False, True])
@pytest.mark.parametrize(
    "method, topology", [("noloco", "path"), ("sgd", "ring"), ("sparseloco", "star"), ("demo", "star")]
)
def test_half_precision_suits_exact_methods_and_sums(method, topology, mixed):
    def node(swarm):
        model = network().bfloat16()
        model[5].scale = nn.Parameter(torch.ones(1, dtype=torch.float32 if mixed else torch.bfloat16))
        optimizer = Optimizer(momentum(model), model, swarm)
        train(model, optimizer, swarm.rank, range(30))
        optimizer.leave()
        return accuracy(model.float()), tuple(flat(model))

    compressor = "auto" if method == "demo" else "identity"
    swarm = local_swarm(4, method=method, compressor=compressor, topology=topology, rounds=30)
    accuracies, models = zip(*run(node, swarm))
    assert min(accuracies) > 0.9 and (method == "noloco" or len(set(models)) == 1)


@pytest.mark.parametrize(
    "settings",
    [
        {"topology": "ring"},
        {"topology": "ring", "method": "choco", "compressor": "sign"},
        {"method": "sgd", "compressor": "topk:k=10%", "granularity": "layer"},
        {"method": "sgd", "compressor": "powersgd:rank=2"},
        {"method": "dqsgd", "aggregator": "median"},
    ],
    ids=str,
)
def test_compressed_training_learns(settings):
    def node(swarm):
        model = network(swarm.rank, nn.BatchNorm1d)
        optimizer = Optimizer(momentum(model), model, swarm)
        train(model, optimizer, swarm.rank, range(40))
        optimizer.leave()
        return accuracy(model), tuple(model[1].running_var.tolist())

    accuracies, variances = zip(*run(node, local_swarm(4, **settings)))
    assert min(accuracies) > 0.9 and len(set(variances)) == 1


def test_complex_parameters_are_exchanged():
    """Both nodes start from node 0's value 1 + 2j, and subtract the mean gradient 1j."""

    def node(swarm):
        model = nn.ParameterList([torch.full([3], (1 + 2j) * (1 + swarm.rank))])
        optimizer = Optimizer(torch.optim.SGD(model.parameters(), lr=1), model, swarm)
        optimizer.connect()
        model[0].grad = torch.full_like(model[0], 2j * swarm.rank)
        optimizer.step()
        optimizer.leave()
        return model[0].tolist()

    assert run(node, exact_swarm()) == [[1 + 1j] * 3] * 2


def descend(model, optimizer, slope):
    """Take a step in which each gradient entry is `slope`. With slope = 2 * rank, the mean of two nodes is 1."""
    for parameter in model:
        parameter.grad = torch.full_like(parameter, slope) if parameter.requires_grad else None
    optimizer.step()


def many_tensors(swarm, dtype=torch.float32):
    """Return a connected model of 200 zero tensors, and its optimizer with the learning rate 1."""
    model = nn.ParameterList(torch.zeros(2, dtype=dtype) for _ in range(200))
    optimizer = Optimizer(torch.optim.SGD(model.parameters(), lr=1), model, swarm)
    optimizer.connect()
    return model, optimizer


@pytest.mark.parametrize("change", ["data", "complex", "shared memory", "unfrozen", "added"])
def test_a_change_of_one_of_many_tensors_is_found_at_once(change, index=3):
    """One averaged step gives -1. A tensor that was left out of the exchange would be 0 or -2."""

    def node(swarm):
        model, optimizer = many_tensors(swarm, torch.complex64 if change == "complex" else torch.float32)
        if change == "unfrozen":
            model[index].requires_grad_(False)
            for _ in range(4):
                descend(model, optimizer, 0)
            model[index].requires_grad_(True)
        elif change == "added":
            model[index] = nn.Parameter(torch.zeros(2))
            optimizer.add_param_group({"params": model[index]})
        elif change == "shared memory":
            model[index].share_memory_()
        else:
            model[index].data = model[index].data.clone()
        descend(model, optimizer, 2 * swarm.rank)
        values = {value for parameter in model for value in parameter.tolist()}
        optimizer.leave()
        return values

    assert run(node, exact_swarm()) == [{-1}] * 2


def test_an_assignment_to_data_counts_if_the_old_memory_is_in_use(index=3):
    """The step leads from the assigned value 1 to 0. From the old memory, it would lead to -1."""

    def node(swarm):
        model, optimizer = many_tensors(swarm)
        old = model[index].data
        model[index].data = old + 1
        descend(model, optimizer, 2 * swarm.rank)
        return model[index].tolist()

    assert run(node, exact_swarm()) == [[0, 0]] * 2


def test_earlier_views_of_the_parameters_follow_the_training():
    model = network()
    views = {name: model.state_dict()[name] for name in list(model.state_dict())[::2]}
    optimizer = Optimizer(momentum(model), model, exact_swarm(1, rank=0, chunk_size=64))
    train(model, optimizer, 0, range(6))
    assert all(torch.equal(view, model.state_dict()[name]) for name, view in views.items())
    optimizer.leave()


def test_momentum_does_not_move_a_frozen_parameter():
    """The frozen layer keeps a zero gradient, so each node's own momentum could move it away from the other's."""

    def node(swarm):
        model = network()
        optimizer = Optimizer(momentum(model), model, swarm)
        for step in range(8):
            model[0].requires_grad_(step < 3)
            optimizer.zero_grad(set_to_none=False)
            loss_of(model, swarm.rank, step).backward()
            optimizer.step()
        optimizer.leave()
        return flat(model)

    assert np.array_equal(*run(node, exact_swarm()))


@pytest.mark.parametrize("index", range(4))
def test_nodes_with_different_local_steps_freeze_in_the_same_round(index):
    """The nodes take 1 and 4 steps per round, and both freeze a tensor after the first round."""

    def node(swarm):
        model, every = nn.ParameterList(torch.zeros(2) for _ in range(200)), 1 + 3 * swarm.rank
        optimizer = Optimizer(torch.optim.SGD(model.parameters(), lr=1), model, swarm, every=every)
        for step in range(8 * every):
            model[index].requires_grad_(step < every)
            descend(model, optimizer, 1)
        optimizer.leave()
        return flat(model)

    assert np.array_equal(*run(node, exact_swarm(method="diloco")))


def test_the_limit_of_rounds_includes_those_before_a_change_of_the_parameters():
    """Tensor 0 is frozen and later unfrozen. Tensor 1 counts the rounds, because each subtracts 1 from it."""

    def node(swarm):
        model, optimizer = many_tensors(swarm)
        with pytest.raises(p2popt.RunEnded, match="after round 9: rounds"):
            for step in range(10):
                model[0].requires_grad_(step > 5 or step < 1)
                descend(model, optimizer, 2 * swarm.rank)
        return model[1].tolist()

    assert run(node, exact_swarm(rounds=9)) == [[-9, -9]] * 2


def test_the_first_forward_pass_may_come_in_the_turn_of_another_optimizer():
    """As in a GAN, the whole model is frozen during its first forward pass, and is trained only later."""

    def node(swarm):
        model = network(swarm.rank)
        optimizer = Optimizer(momentum(model), model, swarm)
        loss_of(model.requires_grad_(False), 0, 0)
        train(model.requires_grad_(True), optimizer, swarm.rank, range(4))
        optimizer.leave()
        return flat(model)

    assert np.array_equal(*run(node, exact_swarm()))


def test_a_node_says_that_new_parameters_need_a_node_that_has_left(caplog):
    def node(swarm):
        model, optimizer = many_tensors(swarm)
        if swarm.rank == 1:
            return optimizer.leave()
        model[0].requires_grad_(False)
        with pytest.raises(p2popt.Timeout):
            for _ in range(8):
                descend(model, optimizer, 1)
        assert "also if they have left" in caplog.text

    run(node, exact_swarm(round_timeout=1, connect_timeout=4))


def test_one_of_many_tensors_stays_constant_soon_after_it_is_frozen():
    """DiLoCo's outer momentum moves the tensor until the freezing is detected, which may take a few rounds."""

    def node(swarm):
        (model, optimizer), values = many_tensors(swarm), []
        for step in range(8):
            model[3].requires_grad_(step == 0)
            descend(model, optimizer, 2 * swarm.rank)
            values.append(model[3][0].item())
        optimizer.leave()
        return values

    first, second = run(node, exact_swarm(method="diloco"))
    assert first == second and first[0] != first[3] == first[7]


@pytest.mark.parametrize("frozen", [False, True])
def test_parameters_with_one_memory_stay_tied(frozen):
    class Tied(Plain):
        def model(self, seed):
            model = network(seed)
            model[2] = nn.Linear(16, 16)
            model[2].weight = nn.Parameter(model[3].weight.t(), requires_grad=not frozen)
            return model

    def node(swarm, saved=None):
        model = Tied().model(swarm.rank)
        optimizer = Optimizer(momentum(model), model, swarm)
        if saved:
            optimizer.load_state_dict(saved)
            optimizer.connect()
        else:
            list(Tied().steps(model, optimizer, swarm.rank))
        optimizer.leave()
        return flat(model), optimizer.state_dict()

    models, states = zip(*run(node, exact_swarm(chunk_size=64)))
    assert models[1] == pytest.approx(reference(Tied(), 1), abs=1e-5)
    assert np.array_equal(models, run(lambda swarm: node(swarm, states[swarm.rank])[0], exact_swarm(chunk_size=64)))


def test_all_nodes_start_with_the_buffers_of_one_node():
    def node(swarm):
        model = network(swarm.rank)
        model.register_buffer("frequencies", torch.full([3], 1.0 + swarm.rank))
        optimizer = Optimizer(momentum(model), model, swarm)
        train(model, optimizer, swarm.rank, range(2))
        optimizer.leave()
        return model.frequencies.tolist()

    assert run(node, exact_swarm(3)) == [[1] * 3] * 3


def test_a_robust_swarm_starts_with_common_buffers():
    """All nodes get the median (2 + 3) / 2 instead of the outlier of node 0."""

    def node(swarm):
        model = network(swarm.rank)
        model.register_buffer("frequencies", torch.full([3], [1e6, 1.0, 2.0, 3.0][swarm.rank]))
        optimizer = Optimizer(momentum(model), model, swarm)
        optimizer.connect()
        optimizer.leave()
        return model.frequencies.tolist()

    assert run(node, exact_swarm(4, method="dqsgd", aggregator="median")) == [[2.5] * 3] * 4


@pytest.mark.parametrize("values", [[1, 2, 3, 4], [1, 1, 1, 4]])
def test_a_robust_swarm_refuses_frozen_parameters_that_stay_different(values):
    """If a majority has the same value, all adopt it. Otherwise the nodes would train different models."""

    def node(swarm):
        model = network()
        model.frozen = nn.Parameter(torch.tensor(float(values[swarm.rank])), requires_grad=False)
        optimizer = Optimizer(momentum(model), model, swarm)
        try:
            optimizer.connect()
        except p2popt.Refused as error:
            return "frozen parameters" in str(error) and "refused"
        optimizer.mean(0)
        optimizer.leave()
        return model.frozen.item()

    expected = [1 if values[1] == 1 else "refused"] * 4
    assert run(node, exact_swarm(4, method="dqsgd", aggregator="median")) == expected


def test_local_buffers_differ():
    def node(swarm):
        model = network(0, nn.BatchNorm1d)
        optimizer = Optimizer(momentum(model), model, swarm, buffers="local")
        train(model, optimizer, swarm.rank, range(2))
        optimizer.leave()
        return model[1].running_mean.sum().item()

    assert len(set(run(node, exact_swarm()))) == 2


@pytest.mark.parametrize("method, every", [("sgd", 1), ("choco", 1), ("cold", 1), ("diloco", 4)])
def test_state_dict_resumes_bitwise(method, every):
    """The first run saves its state after 6 of 12 steps. The second loads it and repeats the other 6."""

    def node(swarm, saved=None):
        model, file = network(swarm.rank, nn.BatchNorm1d), io.BytesIO()
        optimizer = Optimizer(torch.optim.Adam(model.parameters()), model, swarm, every=every)
        if saved:
            for target, state in zip([model, optimizer], torch.load(io.BytesIO(saved))):
                target.load_state_dict(state)
        else:
            train(model, optimizer, swarm.rank, range(6))
            torch.save([model.state_dict(), optimizer.state_dict()], file)
        train(model, optimizer, swarm.rank, range(6, 12))
        optimizer.leave()
        assert optimizer.state_dict()["p2popt"]["round"] == 12 // every
        return flat(model), file.getvalue()

    swarm = local_swarm(3, method=method, compressor="topk:k=20%", chunk_size=256)
    models, files = zip(*run(node, swarm))
    assert np.array_equal(models, run(lambda swarm: node(swarm, files[swarm.rank])[0], swarm))


@pytest.mark.parametrize("saved_at", [2, 5, 6, 7])
def test_a_resumed_model_has_its_changed_constants_and_unfrozen_parameters(saved_at):
    """Layer 0 is unfrozen in step 4, and that round ends after step 5. The state is saved before the change, within
    its round, at the end of that round, or in the next.
    """

    def node(swarm, saved=None):
        model, file = network(swarm.rank), io.BytesIO()
        model[0].requires_grad_(False)
        model.register_buffer("queue", torch.zeros(2, 2))
        optimizer = Optimizer(momentum(model), model, swarm, every=3)
        for target, state in zip([model, optimizer], torch.load(io.BytesIO(saved)) if saved else ()):
            target.load_state_dict(state)
        for step in range(saved_at if saved else 0, STEPS):
            if step == saved_at:
                torch.save([model.state_dict(), optimizer.state_dict()], file)
            model[0].requires_grad_(step >= 4)
            train(model, optimizer, swarm.rank, [step])
            model.queue = model.queue + 1
        optimizer.leave()
        assert optimizer.round == STEPS // 3
        return flat(model), file.getvalue()

    swarm = exact_swarm()
    models, files = zip(*run(node, swarm))
    assert np.array_equal(models, run(lambda swarm: node(swarm, files[swarm.rank])[0], swarm))


def test_the_state_of_the_optimizer_alone_restores_frozen_parameters():
    """The second run has other initial weights and takes no step, so its whole model must come from the state."""

    def node(swarm, saved=None):
        model = network(swarm.rank + (7 if saved else 0))
        model[0].requires_grad_(False)
        optimizer = Optimizer(momentum(model), model, swarm)
        if saved:
            optimizer.load_state_dict(saved)
        train(model, optimizer, swarm.rank, range(0 if saved else 3))
        optimizer.connect()
        state = optimizer.state_dict()
        optimizer.leave()
        return flat(model), state

    models, states = zip(*run(node, exact_swarm()))
    assert np.array_equal(models, run(lambda swarm: node(swarm, states[swarm.rank])[0], exact_swarm()))


@pytest.mark.parametrize("dtype", [torch.float32, torch.bfloat16])
def test_leave_keeps_weights_loaded_by_the_application(dtype):
    model = network().to(dtype)
    optimizer = Optimizer(momentum(model), model, exact_swarm(1, rank=0))
    train(model, optimizer, 0, range(3))
    model.load_state_dict(network(1).state_dict())
    optimizer.leave()
    assert np.array_equal(flat(model), flat(network(1).to(dtype)))


def test_large_frozen_parameters_must_be_equal():
    done = context.Event()

    def node(swarm):
        model = network()
        model.table = nn.Parameter(torch.full([100000], float(swarm.rank)), requires_grad=False)
        optimizer = Optimizer(momentum(model), model, swarm)
        if swarm.rank == 0:
            optimizer.connect()
            return done.wait(PATIENCE)
        with pytest.raises(p2popt.Refused, match="load the same weights"):
            optimizer.connect()
        done.set()

    run(node, exact_swarm())


@pytest.mark.parametrize("compiled", [False, True] if hasattr(torch, "compile") else [False])
def test_the_first_forward_pass_connects_only_the_living_optimizer(compiled):
    """The first optimizer is discarded. The second connects in time for both nodes to evaluate node 0's model."""

    def node(swarm):
        model = network(swarm.rank)
        Optimizer(momentum(model), model, swarm)
        optimizer = Optimizer(momentum(model), model, swarm)
        output = (torch.compile(model, backend="eager") if compiled else model)(torch.ones(1, 8))
        optimizer.step()
        optimizer.leave()
        return output.tolist()

    assert run(node, exact_swarm()) == [network(0)(torch.ones(1, 8)).tolist()] * 2


def test_the_old_run_is_freed_before_the_new_one_opens(monkeypatch):
    """Unfreezing a layer opens a second Node with a longer vector. The two vectors must never coexist."""

    def open_node(node, swarm, x, construct=p2popt.Node.__init__, **keywords):
        assert all(vector() is None for vector in vectors)
        vectors.append(weakref.ref(x))
        construct(node, swarm, x, **keywords)

    vectors, model = [], network()
    monkeypatch.setattr(p2popt.Node, "__init__", open_node)
    optimizer = Optimizer(momentum(model), model, exact_swarm(1, rank=0, chunk_size=64))
    for step in range(6):
        model[0].requires_grad_(step >= 4)
        train(model, optimizer, 0, [step])
    optimizer.leave()
    assert len(vectors) == 2


def test_changed_constants_are_hashed_once(monkeypatch):
    model, digests = network(), []
    model[0].requires_grad_(False)
    optimizer = Optimizer(momentum(model), model, exact_swarm(1, rank=0))
    train(model, optimizer, 0, [0])
    model[0].bias.data += 1
    monkeypatch.setattr("hashlib.sha256", lambda make=hashlib.sha256: digests.append(make()) or digests[-1])
    optimizer.state_dict()
    optimizer.leave()
    assert len(digests) == 1


def test_attributes_and_hooks_belong_to_the_wrapped_optimizer():
    model, calls = network(), []
    inner = momentum(model)
    optimizer = Optimizer(inner, model, exact_swarm(1, rank=0, chunk_size=64))
    optimizer.param_groups = [{**inner.param_groups[0], "lr": 1e-3}]
    assert inner.param_groups[0]["lr"] == 1e-3 and "lr: 0.001" in repr(optimizer)
    for duplicate in pickle.loads(pickle.dumps(optimizer)), copy.deepcopy(optimizer):
        assert type(duplicate) is type(inner) and duplicate.state_dict() == inner.state_dict()
    if hasattr(inner, "register_step_pre_hook"):
        optimizer.register_step_pre_hook(lambda *_: calls.append("before"))
        optimizer.register_step_post_hook(lambda *_: calls.append("after"))
        train(model, optimizer, 0, range(5))
        assert calls == ["before", "after"] * 5
    optimizer.leave()


def test_several_optimizers_step_together_and_resume():
    def optimizers(model):
        return [momentum(model[0]), torch.optim.AdamW(model[3:].parameters())]

    def node(swarm, rank, saved=None):
        model = network()
        optimizer = Optimizer(optimizers(model), model, swarm)
        for target, state in zip([model, optimizer], saved or ()):
            target.load_state_dict(state)
        train(model, optimizer, rank, range(0 if saved else 3))
        state = copy.deepcopy([model.state_dict(), optimizer.state_dict()])
        train(model, optimizer, rank, range(3, 6))
        return flat(model), state

    models = [network(), network()]
    for step, plain in enumerate([list(map(optimizers, models))] * 6):
        for rank, model in enumerate(models):
            model.zero_grad()
            loss_of(model, rank, step).backward()
            for optimizer in plain[rank]:
                optimizer.step()
        for a, b in zip(*(model.state_dict().values() for model in models)):
            b.copy_(a.copy_((a + b) / 2))
    results, states = zip(*simulated().run(node))
    assert results[1] == pytest.approx(flat(models[0]), abs=1e-6)
    assert np.array_equal(results, simulated().run(lambda swarm, rank: node(swarm, rank, states[rank])[0]))
    with pytest.raises(p2popt.InvalidArgument, match="node 1 loaded the checkpoint of node 0"):
        simulated().run(lambda swarm, rank: node(swarm, rank, states[0]))


@pytest.mark.parametrize("count", [1, 2])
def test_other_methods_are_those_of_the_wrapped_optimizers(count):
    class ScheduleFree(torch.optim.SGD):
        def eval(self, word):
            calls.append(word)

    model, calls = network(), []
    inner = [ScheduleFree(model[i].parameters(), lr=1) for i in (0, 3)[:count]]
    optimizer = Optimizer(inner, model, exact_swarm(1, rank=0))
    optimizer.eval("now")
    torch.optim.lr_scheduler.ConstantLR(optimizer, 0.5)
    assert calls == ["now"] * count and [each.param_groups[0]["lr"] for each in inner] == [0.5] * count
    assert not hasattr(optimizer, "train")


def test_a_saved_model_names_only_its_own_classes():
    model = network()
    optimizer = Optimizer(momentum(model), model, exact_swarm(1, rank=0))
    train(model, optimizer, 0, range(2))
    assert saved_names(model) == saved_names(network())
    assert saved_names(optimizer.state_dict()) - saved_names(model) == {"torch ByteStorage"}
    optimizer.leave()


def test_a_copy_of_the_model_is_a_plain_module():
    model = network()
    optimizer = Optimizer(momentum(model), model, exact_swarm(2, rank=0))
    average = torch.optim.swa_utils.AveragedModel(model)
    loss_of(average, 0, 0)  # With the original's hooks, this would wait for node 1.
    torch.save([average.module, model], io.BytesIO())


@pytest.mark.parametrize("mistake", [None, "biased", "discards its weights", "same batches"])
def test_a_mistake_gets_its_message(mistake, caplog):
    def node(swarm, rank):
        model = network(rank if mistake == "discards its weights" else 0)
        inner = torch.optim.AdamW(model.parameters()) if mistake == "biased" else momentum(model)
        train(model, Optimizer(inner, model, swarm), 0 if mistake == "same batches" else rank, range(2))

    simulated().run(node)
    assert all(mistake in message for message in caplog.messages) and bool(caplog.messages) == bool(mistake)


@pytest.mark.parametrize("same_batches", [False, True])
def test_clipped_gradients_are_equal_only_for_equal_batches(same_batches, caplog):
    """Clipping gives all gradients the same norm, which must not trigger the warning. With equal batches, each of 3
    nodes warns in each of 10 runs.
    """

    def node(swarm, rank, seed):
        model = network(seed)
        optimizer = Optimizer(momentum(model), model, swarm)
        loss_of(model, 0 if same_batches else rank, seed).backward()
        nn.utils.clip_grad_norm_(model.parameters(), 0.01)
        optimizer.step()
        optimizer.leave()

    for seed in range(10):
        p2popt.simulate(3, method="local-sgd", topology="complete").run(lambda *given: node(*given, seed))
    assert caplog.text.count("same batches") == 30 * same_batches


def test_misuse():
    model, swarm = network(), exact_swarm(1, rank=0, rounds=2)
    for wrong in {"every": 0}, {"buffers": "sum"}:
        with pytest.raises(p2popt.InvalidArgument, match="expected"):
            Optimizer(momentum(model), model, swarm, **wrong)
    with pytest.raises(p2popt.InvalidArgument, match="lazy"):
        Optimizer(momentum(model), nn.LazyLinear(2), swarm)
    optimizer = Optimizer(momentum(model), model, swarm)
    train(model, optimizer, 0, range(2))
    with pytest.raises(p2popt.NotSupported, match="before the first forward"):
        optimizer.load_state_dict(optimizer.state_dict())
    with pytest.raises(p2popt.RunEnded, match="after round 2: rounds"):
        optimizer.step()
    optimizer.leave()
    optimizer = Optimizer(torch.optim.SGD(model.parameters(), lr=np.inf), model, swarm)
    with pytest.raises(p2popt.Diverged, match="layer 0.weight"):
        train(model, optimizer, 0, [0])
    optimizer.leave()
    assert np.isfinite(flat(model)).all()


def test_demo_takes_the_steps_of_its_authors():
    """The golden file has the iterates of the authors' DeMo code on f_i(x) = sum(D (x - c)^2) / 2."""
    with open(f"{os.environ['SRCDIR']}/tests/golden/momentum/demo-matrices-authors.json") as file:
        case = json.load(file)
    method = "demo:" + ",".join(f"{key}={value}" for key, value in case["parameters"].items())
    sizes = [rows * cols for rows, cols in case["layers"]]

    def node(swarm):
        x, D, c = (torch.from_numpy(np.array(a[swarm.rank])) for a in (case["x0"], *map(case["problem"].get, "Dc")))
        model = nn.ParameterList(p.reshape(shape).squeeze(1) for p, shape in zip(x.split(sizes), case["layers"]))
        optimizer = Optimizer(torch.optim.SGD(model.parameters(), lr=0.25), model, swarm)
        optimizer.connect()
        for _ in range(case["rounds"][-1]["round"]):
            optimizer.zero_grad()
            (D * (torch.cat([p.reshape(-1) for p in model]) - c).square() / 2).sum().backward()
            optimizer.step()
        optimizer.leave()
        return flat(model)

    swarm = local_swarm(case["n"], method=method, topology="complete")
    assert np.allclose(run(node, swarm), case["rounds"][-1]["X"], rtol=0, atol=1e-9)


def test_demo_leaves_an_entry_whose_cosines_are_zero():
    """The gradient (1, 0, -1) is one basis vector of the cosine transform, so k=1 keeps it. DeMo steps by its sign,
    which would turn a rounding error in the middle entry into a full step.
    """

    def node(swarm):
        model = nn.ParameterList([torch.zeros(3)])
        optimizer = Optimizer(torch.optim.SGD(model.parameters(), lr=1), model, swarm)
        optimizer.connect()
        model[0].grad = torch.tensor([1.0, 0.0, -1.0])
        optimizer.step()
        optimizer.leave()
        return list(flat(model))

    assert run(node, local_swarm(2, method="demo:step=0.5,k=1")) == [[-0.5, 0, 0.5]] * 2
