"""DataParallel gives the weights of one process that averages the gradients, as DDP does."""

import collections
import contextlib
import copy
import dataclasses
import gc
import io
import os
import subprocess
import types

import numpy as np
import pytest

torch = pytest.importorskip("torch")

from processes import free_ports, local_swarm, run, wait_until
from torch import nn
from torch.utils.checkpoint import checkpoint
from training import digits, flat, loss_of, momentum, network, samples, train

import p2popt
from p2popt.torch import DataParallel
from p2popt.torch._exchange import _COMPRESSOR as DEFAULT, describe

NODES, STEPS = 3, 6


def simulated(function, nodes=NODES, **settings):
    return p2popt.simulate(nodes, **settings).run(function)


def exact(function, nodes=NODES, **settings):
    return simulated(function, nodes, compressor="identity", **settings)


class Plain:
    """`backward` computes the gradients of one node, and `step` uses their mean."""

    model = staticmethod(network)

    def optimizers(self, model):
        return [momentum(model)]

    def backward(self, model, rank, step):
        loss_of(model, rank, step).backward()

    def step(self, model, optimizers):
        for optimizer in optimizers:
            optimizer.step()


class ClippedAdamW(Plain):
    def optimizers(self, model):
        return [torch.optim.AdamW(model.parameters(), lr=0.01)]

    def step(self, model, optimizers):
        nn.utils.clip_grad_norm_(model.parameters(), 0.1)
        super().step(model, optimizers)


class Accumulation(Plain):
    def backward(self, model, rank, step):
        with getattr(model, "no_sync", contextlib.nullcontext)():
            for part in range(rank):
                loss_of(model, rank, 10 * step + part + 50).backward()
        loss_of(model, rank, step).backward()


class AccumulationInRounds(Plain):
    def backward(self, model, rank, step):
        for part in range(2):
            loss_of(model, rank, 2 * step + part).backward()


class TwoOptimizers(Plain):
    def optimizers(self, model):
        parameters = list(model.parameters())
        return [torch.optim.SGD(parameters[::2], lr=0.1), torch.optim.AdamW(parameters[1::2], lr=0.01)]


class TwoForwardPasses(Plain):
    def backward(self, model, rank, step):
        (loss_of(model, rank, step) + loss_of(model, rank, step + 50)).backward()


class GradientPenalty(Plain):
    def backward(self, model, rank, step):
        x = samples(rank, step)[0].requires_grad_()
        output = model(x).sum()
        (slope,) = torch.autograd.grad(output, x, create_graph=True)
        (output + slope.square().sum()).div(100).backward()


class GradientPenaltyAlone(Plain):
    def backward(self, model, rank, step):
        loss_of(model, rank, step).backward()
        x = samples(rank, step)[0].requires_grad_()
        torch.autograd.grad(model(x).sum(), x, create_graph=True)[0].square().mean().backward()


class CheckpointAroundTheModel(Plain):
    def backward(self, model, rank, step):
        checkpoint(loss_of, model, rank, step, use_reentrant=False).backward()


class MovedThereAndBack(Plain):
    def step(self, model, optimizers):
        super().step(model, optimizers)
        getattr(model, "module", model)[3].double().float()  # as cpu() and cuda() around torch.save


class WeightPenaltyAlone(Plain):
    def backward(self, model, rank, step):
        loss_of(model, rank, step).backward()
        sum(parameter.square().sum() for parameter in model.parameters()).div(100).backward()


class OtherContainers(Plain):
    class model(nn.Sequential):
        def __init__(self):
            super().__init__(*network())

        def forward(self, x):
            return types.SimpleNamespace(heads=collections.UserDict(best=super().forward(x).max(1)))

    def backward(self, model, rank, step):
        model(samples(rank, step)[0]).heads["best"].values.mean().backward()


class Autocast(Plain):
    def backward(self, model, rank, step):
        with torch.autocast("cpu", torch.bfloat16):
            loss = loss_of(model, rank, step)
        loss.backward()


@dataclasses.dataclass(frozen=True)
class Outputs:
    heads: dict


class Branches(nn.Module):
    """Has parameters that are shared, frozen, never used, used by some nodes, and used only by the loss."""

    def __init__(self):
        super().__init__()
        torch.manual_seed(0)
        self.first, self.tied, self.never, self.ignored = (nn.Linear(8, 8) for _ in range(4))
        self.experts = nn.ModuleList(nn.Linear(8, 2) for _ in range(4))
        self.temperature = nn.Parameter(torch.ones(()))
        self.tied.weight = self.first.weight
        self.first.bias.requires_grad_(False)

    def forward(self, x, expert):
        hidden = self.tied(self.first(x).tanh())
        return Outputs({"used": (self.experts[expert](hidden),), "ignored": [self.ignored(hidden)]})


class Unused(Plain):
    model = Branches

    def optimizers(self, model):
        return [torch.optim.AdamW(model.parameters(), lr=0.01, weight_decay=0.5)]

    def backward(self, model, rank, step):
        x, y = samples(rank, step)
        scores = model(x, (rank + step) // 2 % 4).heads["used"][0]
        scores /= 2
        nn.functional.cross_entropy(scores * model.temperature, y).backward()


class Recomputed(nn.Sequential):
    def forward(self, x):
        return checkpoint(self[1], checkpoint(self[0], x, use_reentrant=False), use_reentrant=True)


class Checkpointing(Plain):
    def model(self):
        return Recomputed(network()[:3], network()[3:])


class ComplexAndSparse(Plain):
    class model(nn.Module):
        def __init__(self):
            super().__init__()
            self.table = nn.Embedding.from_pretrained(torch.arange(1.0, 19).view(9, 2) / 9, freeze=False, sparse=True)
            self.factor = nn.Parameter(torch.full([2], 1 + 2j))

        def forward(self, row):
            return (self.table(torch.tensor(row)) * self.factor + 1j).abs().sum()

    def optimizers(self, model):
        return [torch.optim.SparseAdam([model.table.weight]), torch.optim.SGD([model.factor], lr=0.1)]

    def backward(self, model, rank, step):
        model([rank + step]).backward()


def trained(loop, model, backward):
    optimizers = loop.optimizers(model)
    for step in range(STEPS):
        model.zero_grad(set_to_none=True)
        backward(step)
        loop.step(model, optimizers)
    return torch.cat([parameter.detach().flatten().to(torch.complex128) for parameter in model.parameters()]).numpy()


def reference(loop):
    def backward(step):
        for rank in range(NODES):
            loop.backward(model, rank, step)
        for parameter in model.parameters():
            parameter.grad = None if parameter.grad is None else parameter.grad / NODES

    model = loop.model()
    return trained(loop, model, backward)


@pytest.mark.parametrize("loop", [Plain, *Plain.__subclasses__()])
def test_loop(loop, caplog):
    def node(swarm, rank):
        model = DataParallel(loop().model(), swarm)
        return trained(loop(), model, lambda step: loop().backward(model, rank, step))

    first, *others = exact(node, part=64)
    assert all(np.array_equal(first, other) for other in others) and not caplog.messages
    assert first == pytest.approx(reference(loop()), abs=2e-3 if loop is Autocast else 2e-6)


def test_adam_stays_at_the_minimum_of_the_mean_loss():
    def node(swarm, rank):
        model = DataParallel(nn.Linear(1, 1, bias=False), swarm)
        nn.init.constant_(model.weight, 3.0)
        optimizer = torch.optim.Adam(model.parameters(), lr=0.05)
        while model.round < 50:
            optimizer.zero_grad()
            (model(torch.ones(1)) - (0, 0, 9)[rank]).square().sum().backward()
            optimizer.step()
        return model.weight.item()

    assert exact(node, method="sgd", topology="complete") == [3] * 3


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_the_default_compresses_and_has_the_accuracy_of_ddp_on_digits_sorted_by_class(seed):
    def accuracy(wrap, ranks):
        torch.manual_seed(seed)
        model = wrap(nn.Sequential(nn.Linear(64, 128), nn.ReLU(), nn.Linear(128, 10)))
        optimizer = torch.optim.AdamW(model.parameters(), lr=3e-3)
        for rows in batches[:, ranks].flatten(1):
            optimizer.zero_grad()
            nn.functional.cross_entropy(model(x[rows]), y[rows]).backward()
            optimizer.step()
        return 100 * (model(test_x).argmax(1) == test_y).double().mean().item(), model

    def node(swarm, rank):
        percent, model = accuracy(lambda model: DataParallel(model, swarm), [rank])
        model.leave()
        return percent, 8 * model.report.bytes_out / (3 * len(batches) * 9610)

    x, y, test_x, test_y = digits()
    share = len(y) // 4
    batches = torch.randint(share, (400, 4, 32), generator=torch.Generator().manual_seed(seed))
    batches += share * torch.arange(4).view(4, 1)
    ddp, _ = accuracy(lambda model: model, [0, 1, 2, 3])
    for percent, bits in simulated(node, 4):
        assert ddp > 95 and percent >= ddp - 1 and bits < 2.2


def test_the_default_trains_the_rare_words_of_an_embedding():
    def node(swarm, rank):
        torch.manual_seed(0)
        model, generator = DataParallel(nn.Embedding(32, 256), swarm), torch.Generator().manual_seed(rank)
        optimizer = torch.optim.Adam(model.parameters(), lr=0.05)
        for _ in range(150):
            optimizer.zero_grad()
            noise = torch.randn(32, 256, generator=generator)
            (frequencies @ (model(torch.arange(32)) - noise).square()).sum().backward()
            optimizer.step()
        return model.weight[16:].square().mean().item()

    frequencies = torch.logspace(0, -4, 32)
    assert simulated(node, 2)[0] < 1.2 * exact(node, 2)[0]


@pytest.mark.parametrize("compressor", ["topk:k=20%", "sign", "randk:k=25%", "lowrank:rank=1"])
def test_other_compressors_reach_the_minimum(compressor):
    def node(swarm, rank):
        model = DataParallel(nn.Linear(8, 8, bias=False), swarm)
        optimizer = torch.optim.SGD(model.parameters(), lr=0.02)
        for _ in range(150):
            optimizer.zero_grad()
            (model(torch.eye(8)) - targets[rank]).square().sum().backward()
            optimizer.step()
        return (model.weight.T - targets.mean(0)).square().mean().item()

    torch.manual_seed(0)
    targets = torch.randn(2, 8, 8)
    assert max(simulated(node, 2, compressor=compressor)) < (0.1 if "randk" in compressor else 0.01)


@pytest.mark.parametrize("layer", [0, 3, 5])
def test_an_overflow_reaches_all_nodes_and_changes_no_reference(layer):
    def node(swarm, rank, overflows):
        model = DataParallel(network(), swarm)
        optimizer = momentum(model)
        train(model, optimizer, rank, range(3))
        if overflows:
            hook = model.module[layer].weight.register_hook(lambda gradient: gradient * (np.inf if rank == 1 else 1))
            loss_of(model, rank, 9).backward()
            assert all(parameter.grad.isnan().all() for parameter in model.parameters())
            hook.remove()
        train(model, optimizer, rank, range(3, 6))
        return flat(model)

    results = [simulated(lambda swarm, rank: node(swarm, rank, overflows), part=64) for overflows in (False, True)]
    assert np.array_equal(*results)


def test_a_clipped_outlier_does_not_disturb_the_next_gradients():
    def node(swarm, rank):
        model = DataParallel(network(), swarm)
        for step, factor in enumerate([1] * 12 + [1e9 if rank == 1 else 1, 1]):
            model.zero_grad()
            (factor * loss_of(model, rank, step)).backward()
        return max(parameter.grad.abs().max() for parameter in model.parameters())

    assert max(simulated(node)) < 1


@pytest.mark.skipif(not hasattr(torch.amp, "GradScaler"), reason="this torch scales losses only on a GPU")
def test_the_loss_scalers_skip_the_same_step():
    def node(swarm, rank):
        model = DataParallel(network(), swarm)
        optimizer, scaler = momentum(model), torch.amp.GradScaler("cpu", 1024)
        for step in range(STEPS):
            optimizer.zero_grad()
            scaler.scale(loss_of(model, rank, step) * (np.inf if (rank, step) == (1, 2) else 1)).backward()
            scaler.step(optimizer)
            scaler.update()
        return scaler.get_scale(), tuple(flat(model))

    ((scale, weights),) = set(simulated(node))
    assert scale == 512 and np.isfinite(weights).all()


@pytest.mark.parametrize("buffers", ["mean", "local"])
def test_changed_buffers_are_averaged(buffers):
    def node(swarm, rank):
        model = DataParallel(network(0, nn.BatchNorm1d), swarm, buffers)
        loss_of(model, rank, 0).backward()
        return model.module[1].running_mean.numpy()

    local = [network(0, nn.BatchNorm1d) for _ in range(NODES)]
    for rank, model in enumerate(local):
        loss_of(model, rank, 0)
    means = np.array([model[1].running_mean.numpy() for model in local])
    assert np.array(exact(node)) == pytest.approx(means if buffers == "local" else means.mean(0) + 0 * means)


def test_a_constant_buffer_takes_no_bytes():
    def node(swarm, rank):
        module = network()
        module.register_buffer("mask", torch.full([200, 200], -np.inf).triu())
        model = DataParallel(module, swarm)
        train(model, momentum(model), rank, range(3))
        model.leave()
        return model.report.bytes_out

    assert max(simulated(node, 2)) < 10000


def test_too_many_changed_buffers_are_refused():
    def node(swarm, rank):
        module = network()
        module.register_buffer("queue", torch.zeros(20000))
        model = DataParallel(module, swarm)
        loss = loss_of(model, rank, 0)
        module.queue += 1
        loss.backward()

    with pytest.raises(p2popt.NotSupported, match="or buffers='local'"):
        simulated(node, 1)


def test_a_bucket_leaves_during_the_backward_pass():
    """The node has its own thread, so it sends while the hook of the first layer waits."""

    def node(swarm):
        model = DataParallel(network(), swarm)
        model.module[0].bias.register_hook(lambda _: wait_until(lambda: model.report.bits_sent >= 32 * 17 * 18))
        loss_of(model, swarm.rank, 0).backward()
        model.leave()
        return model.round

    assert run(node, local_swarm(2, compressor="identity", part=64, round_timeout=2)) == [1, 1]


def test_all_nodes_take_the_weights_of_the_first_one_and_say_so(caplog):
    def node(swarm, rank):
        module = network(rank // 2)
        module.table = nn.Parameter(torch.full([50000], float(rank // 2)), requires_grad=False)
        model = DataParallel(module, swarm)
        model.connect()
        return flat(model)

    first, *others = simulated(node)
    assert all(np.array_equal(first, other) for other in others) and first[0] == 0
    assert [message[:28] for message in caplog.messages] == ["node 2 discards its weights,"]


def test_equal_batches_get_a_message(caplog):
    simulated(lambda swarm, _: train(model := DataParallel(network(), swarm), momentum(model), 0, range(3)))
    assert ["same batches" in message for message in caplog.messages] == [True] * NODES


def test_a_frozen_critic_has_no_equal_batches(caplog):
    def node(swarm, rank):
        model = DataParallel(network(), swarm)
        loss_of(model, rank, 0).backward()
        model.requires_grad_(False)(samples(rank, 1)[0].requires_grad_()).sum().backward()

    exact(node)
    assert not caplog.messages


@pytest.mark.parametrize("rate", [0, 0.1])
def test_steps_without_rounds_get_a_message(rate, caplog):
    def node(swarm, rank):
        model = DataParallel(network(), swarm)
        for step in range(40):
            model.module[0].bias.data -= (
                rate * torch.autograd.grad(loss_of(model, rank, step), model.module[0].bias)[0]
            )

    exact(node, 1)
    assert sum("average no gradients" in message for message in caplog.messages) == (rate > 0)


def test_the_module_can_be_trained_alone_after_the_node_has_left():
    def node(swarm, rank):
        model = DataParallel(network(), swarm)
        train(model, momentum(model), rank, range(2))
        model.leave()
        train(model.module, momentum(model), rank, range(2))
        return tuple(flat(model))

    assert len(set(exact(node))) == NODES


def test_drifting_replicas_are_an_error():
    def node(swarm, rank):
        model = DataParallel(network(), swarm)
        train(model, torch.optim.SGD(model.parameters(), lr=0.1 + 0.1 * rank), rank, range(3))

    with pytest.raises(p2popt.Refused, match="node 1 have drifted from those of node 0"):
        simulated(node, 2)


def resumable(swarm, rank, saved=None):
    model, file = DataParallel(network(0, nn.BatchNorm1d), swarm), io.BytesIO()
    optimizer = torch.optim.AdamW(model.parameters(), lr=0.01)
    for target, state in zip([model, optimizer], torch.load(io.BytesIO(saved)) if saved else ()):
        target.load_state_dict(state)
    train(model, optimizer, rank, range(model.round, 4))
    torch.save([model.state_dict(), optimizer.state_dict()], file)
    train(model, optimizer, rank, range(4, 8))
    assert model.round == 8
    return flat(model), file.getvalue()


def test_the_files_of_all_nodes_resume_bitwise(caplog):
    models, files = zip(*simulated(resumable))
    assert np.array_equal(models, simulated(lambda swarm, rank: resumable(swarm, rank, files[rank])[0]))
    assert not caplog.messages


def test_the_file_of_one_node_resumes_with_a_message(caplog):
    models, files = zip(*simulated(resumable))
    first, *others = simulated(lambda swarm, rank: resumable(swarm, rank, files[0])[0])
    assert all(np.array_equal(first, other) for other in others)
    assert np.median(abs(first - models[0])) < 1e-3
    assert sorted(m[:42] for m in caplog.messages) == [
        f"node {r} has loaded the checkpoint of node 0" for r in (1, 2)
    ]


def test_a_checkpoint_of_ddp_can_be_loaded():
    model = DataParallel(network(), p2popt.Swarm(2, rank=0))
    model.load_state_dict({f"module.{name}": value for name, value in network(1).state_dict().items()})
    assert np.array_equal(flat(model), flat(network(1)))


def test_a_copy_is_a_plain_module():
    def node(swarm, rank):
        model = DataParallel(network(), swarm)
        copies = [
            copy.deepcopy(model),
            copy.deepcopy(model.module),
            torch.optim.swa_utils.AveragedModel(model).module,
        ]
        train(model, momentum(model), rank, range(2))
        train(copies[rank], momentum(copies[rank]), rank, range(2))
        torch.save([model, copies], io.BytesIO())
        return model.round, set(map(type, copies))

    assert simulated(node) == [(2, {nn.Sequential})] * NODES


@pytest.mark.skipif(not hasattr(torch, "compile"), reason="this torch cannot compile")
@pytest.mark.parametrize("outside", [False, True])
def test_a_compiled_model(outside):
    def node(swarm):
        if outside:
            model = torch.compile(DataParallel(network(), swarm), backend="aot_eager")
        else:
            model = DataParallel(torch.compile(network(), backend="aot_eager"), swarm)
        return trained(Plain(), model, lambda step: Plain().backward(model, swarm.rank, step))

    for result in run(node, local_swarm(NODES, compressor="identity")):
        assert result == pytest.approx(reference(Plain()), abs=2e-6)


def test_the_model_may_change_its_type_after_it_is_wrapped():
    def node(swarm, rank):
        model = DataParallel(network(), swarm).double()
        return trained(Plain(), model, lambda step: Plain().backward(model, rank, step))

    assert exact(node)[1] == pytest.approx(reference(Plain()), abs=2e-6)


def test_a_model_that_is_dropped_frees_its_port():
    module, swarm = network(), local_swarm(1, rank=0)
    gc.disable()
    try:
        for _ in range(2):
            model = DataParallel(module, swarm)
            loss = loss_of(model, 0, 0)
            loss.backward()
            assert model.round == 1
    finally:
        gc.enable()


@pytest.mark.parametrize(
    "settings, words",
    [
        ({"method": "diloco"}, "method diloco"),
        ({"topology": "ring"}, "topology ring"),
        ({"every": "30s"}, "local steps"),
        ({"aggregator": "median"}, "trusts all nodes"),
        ({"compressor": "powersgd"}, "has a memory"),
    ],
)
def test_settings_without_a_common_mean_are_refused(settings, words):
    with pytest.raises(p2popt.NotSupported, match=words):
        simulated(lambda swarm, _: DataParallel(network(), swarm).connect(), **settings)


def test_the_description_of_init_compresses(tmp_path):
    def node(swarm):
        model = DataParallel(network(), swarm.replace(rank=None, key=tmp_path / f"node-{swarm.rank}.cert_secret"))
        train(model, momentum(model), swarm.rank, range(4))
        model.leave()
        return tuple(flat(model)), model.report.bits_sent / (4 * 450)

    command = [f"{os.environ['BUILDDIR']}/p2popt", "init", "-n", "4", "-o", tmp_path]
    hosts = ",".join(f"127.0.0.{2 + rank}" for rank in range(4))
    subprocess.run([*command, "--host", hosts, "--port-base", str(free_ports(1)[0])], check=True)
    models, bits = zip(*run(node, p2popt.Swarm.read(tmp_path / "swarm.yaml")))
    assert len(set(models)) == 1 and max(bits) < 6


def test_a_key_of_a_file_counts_even_with_the_default_of_the_library(tmp_path):
    def described(*options):
        command = [f"{os.environ['BUILDDIR']}/p2popt", "init", "-n", "2", "--force", "-o", tmp_path, *options]
        subprocess.run(command, check=True)
        return describe(p2popt.Swarm.read(tmp_path / "swarm.yaml", rank=0))

    assert described()["compressor"] == described("--method", "sgd")["compressor"] == DEFAULT
    assert described("--compressor", "qinf:bits=4")["compressor"] == "qinf:bits=4"
    assert described("--rounds", "1000").with_defaults(rounds=7)["rounds"] == "1000"
    for options, words in (["--method", "cold"], "method cold"), (["--topology", "ring"], "topology ring"):
        with pytest.raises(p2popt.NotSupported, match=words):
            described(*options)


def test_misuse():
    def node(swarm, _rank):
        module = network()
        module[0].requires_grad_(False)
        model = DataParallel(module, swarm)
        train(model, momentum(model), 0, range(2))
        with pytest.raises(p2popt.RunEnded, match="after round 2: rounds"):
            train(model, momentum(model), 0, [0])
        with pytest.raises(p2popt.NotSupported, match="from a call of the DataParallel model"):
            loss_of(model, 0, 0)
            train(module, momentum(module), 0, range(2))
        module[0].requires_grad_(True)
        with pytest.raises(p2popt.NotSupported, match="0.weight was frozen"):
            loss_of(model, 0, 0)
        with pytest.raises(TypeError, match="state_dict"):
            model.register(0.1)

    simulated(node, 1, rounds=2)
