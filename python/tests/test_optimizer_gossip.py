"""The default method of Optimizer: Adam, AdamW and SGD converge to where the gradients of all sites cancel.

The method achieves this by adding a dual vector to each site's gradient. By default, a round has four steps.
"""

import contextlib
import copy
import io
import os
import signal

import numpy as np
import pytest

torch = pytest.importorskip("torch")

from processes import PATIENCE, Process, context, local_swarm, run, started
from torch import nn
from torch.optim import SGD, Adam, AdamW
from training import digits, flat, loss_of, network, train

import p2popt
from p2popt.node import OptimiserArrays
from p2popt.torch import DataParallel, Optimizer

# Each site has a parabola. Their sum is smallest at 9 * 10 / 12 = 7.5, but Adam's normalised updates cancel near 0.
OPTIMA, CURVATURES = [0, 0, 0, 10], [1, 1, 1, 9]
OPTIMUM_OF_THREE = 9 * 10 / (1 + 1 + 9)  # the curvature-weighted mean without one of the first three sites


def ring(nodes=4, **keys):
    return p2popt.simulate(nodes, **{"topology": "ring", **keys})


def parabola(model, rank):
    return sum(CURVATURES[rank] * (p - OPTIMA[rank]).square().mean() / 2 for p in model)


def point(*sizes):
    return nn.ParameterList(torch.zeros(size) for size in sizes or [1])


def falling(optimizer, steps=300):
    return torch.optim.lr_scheduler.LambdaLR(optimizer, lambda step: 1 - step / steps)


def descend(model, optimizer, rank, steps=300, scheduler=None, loss=parabola):
    for _ in range(steps):
        optimizer.zero_grad(set_to_none=True)
        loss(model, rank).backward()
        optimizer.step()
        if scheduler:
            scheduler.step()


def solve(make, schedule=lambda optimizer, rank: falling(optimizer), loss=parabola, sizes=(1, 1), **keys):
    """Return the common result of the four sites."""

    def node(swarm, rank):
        model = point(*sizes)
        optimizer = Optimizer(make(model, rank), model, swarm)
        descend(model, optimizer, rank, scheduler=schedule(optimizer, rank), loss=loss)
        optimizer.leave()
        assert optimizer.verdict.outcome == "unchecked"
        return flat(model)

    first, *others = ring(**keys).run(node)
    assert all(np.array_equal(first, other) for other in others)
    return first


def adam(model, _rank=0):
    return Adam(model.parameters(), 0.5)


# ---- the fixed point


@pytest.mark.parametrize("topology", ["ring", "complete", "star"])
def test_adam_finds_the_optimum_on_non_iid_data(topology, caplog):
    assert solve(adam, topology=topology) == pytest.approx(7.5, abs=0.1)
    assert "biased" not in caplog.text


@pytest.mark.parametrize(
    "make, keys", [(adam, {"method": "cold"}), (lambda m, _: torch.optim.Adamax(m, 0.5), {"method": "cold"})]
)
def test_a_named_method_combines_updates_and_warns(make, keys, caplog):
    """These cases average the optimizers' updates instead of correcting their gradients, so x stays far below 7.5."""

    def node(swarm, rank):
        model = point()
        optimizer = Optimizer(make(model, rank), model, swarm)
        descend(model, optimizer, rank, 200, falling(optimizer, 200))
        optimizer.leave()
        return model[0].item(), optimizer.round

    assert all(x < 5 and round == 200 for x, round in ring(**keys).run(node)) and "biased" in caplog.text


@pytest.mark.parametrize(
    "make, optimum",
    [
        (lambda m, _: AdamW(m, 1, amsgrad=True, weight_decay=0), 7.5),
        (lambda m, _: SGD(m, 0.02), 7.5),
        (lambda m, _: SGD(m, 0.002, momentum=0.9, weight_decay=1), 90 / 16),
        (lambda m, _: [SGD([m[0]], 0.002, momentum=0.9, nesterov=True), Adam([m[1]], 0.5)], 7.5),
        (
            lambda m, rank: Adam([{"params": m[0], "lr": 0.3 + 0.2 * rank}, {"params": m[1], "lr": 1 - 0.2 * rank}]),
            7.5,
        ),
        (lambda m, _: torch.optim.NAdam(m, 0.5), 7.5),
        (lambda m, _: torch.optim.RMSprop(m, 0.2), 7.5),
        (lambda m, _: torch.optim.RMSprop(m, 0.03, momentum=0.9), 7.5),
        (lambda m, _: torch.optim.Adagrad(m, 3), 7.5),
    ],
    ids=["amsgrad", "SGD", "momentum and decay", "two optimizers", "groups with other rates at each site"]
    + ["NAdam", "RMSprop", "RMSprop with momentum", "Adagrad"],
)
def test_the_options_of_an_optimizer_keep_the_optimum(make, optimum):
    """The optimum is 9 * 10 / 12. Weight decay adds 1 to each of the four curvatures, which gives 90 / 16."""
    assert solve(make) == pytest.approx(optimum, abs=0.1)


@pytest.mark.parametrize("make", [torch.optim.Adamax, lambda m: torch.optim.RMSprop(m, centered=True)])
def test_the_default_refuses_an_optimizer_that_it_cannot_correct(make):
    with pytest.raises(p2popt.NotSupported, match="cannot correct (Adamax|RMSprop).*method='cold'"):
        solve(lambda model, _: make(model))


def test_maximize():
    result = solve(lambda m, _: Adam(m, 0.5, maximize=True), loss=lambda *given: -parabola(*given))
    assert result == pytest.approx(7.5, abs=0.1)


def test_warm_ups_from_zero_may_differ_between_neighbours():
    def schedule(optimizer, rank):
        return torch.optim.lr_scheduler.LambdaLR(optimizer, lambda k: np.clip(k / 10 - rank, 0, 1) * (1 - k / 300))

    assert solve(adam, schedule) == pytest.approx(7.5, abs=0.1)


def test_each_chunk_of_a_long_vector_has_the_rates_of_its_layers():
    """The first chunk ends within the second layer. Wrong rates would let its dual vector fade, or diverge.

    The two sites have the joint optimum 9 and an initial mean gradient of -45. The fast layer reaches 9, and the slow
    one moves by about 25 * 1e-4 * 45 = 0.11.
    """

    def node(swarm, rank):
        model = point(2**17, 2**18, 2**17)
        inner = SGD([{"params": p, "lr": rate * len(p)} for p, rate in zip(model, [0, 0.1, 1e-4])])
        optimizer = Optimizer(inner, model, swarm, every=1)
        descend(model, optimizer, 3 * rank, 25)
        return [[p.min().item(), p.max().item()] for p in model]

    for still, fast, slow in ring(2).run(node):
        assert still == [0, 0] and fast == pytest.approx([9, 9], abs=0.05) and 0.08 < slow[0] <= slow[1] < 0.14


def test_a_steep_fall_of_the_rate_keeps_the_duals_small():
    """A large dual vector would show in Adam's momentum, because it is added to the gradient.

    The limit is twice the largest initial gradient, which is 9 * 10 / 8 per entry at the last site.
    """

    def node(swarm, rank):
        model, largest = point(8), 0
        inner = Adam(model, 0.1, betas=(0.9, 0.9))
        optimizer = Optimizer(inner, model, swarm, every=1)
        descend(model, optimizer, rank, 20)
        inner.param_groups[0]["lr"] = 1e-12
        for _ in range(300):
            descend(model, optimizer, rank, 1)
            largest = max(largest, inner.state[model[0]]["exp_avg"].abs().max().item())
        return largest

    assert max(ring().run(node)) < 90 / 8 * 2


def perceptron(norm=nn.Identity):
    torch.manual_seed(1)
    return nn.Sequential(nn.Linear(64, 64), norm(64), nn.ReLU(), nn.Linear(64, 10))


def learn_digits(model, optimizer, rank, steps):
    """Each of four sites has two or three classes."""
    (x, y, *_), draws = digits(), torch.Generator().manual_seed(rank)
    for batch in 350 * rank + torch.randint(350, (steps, 16), generator=draws):
        optimizer.zero_grad()
        nn.functional.cross_entropy(model(x[batch]), y[batch]).backward()
        optimizer.step()


def accuracy_on_digits(model):
    *_, x, y = digits()
    return (model.eval()(x).argmax(1) == y).float().mean().item()


def test_adamw_learns_sorted_digits_on_a_ring():
    def node(swarm, rank):
        model = perceptron()
        optimizer = Optimizer(AdamW(model.parameters(), 3e-3), model, swarm)
        learn_digits(model, optimizer, rank, 400)
        optimizer.leave()
        return accuracy_on_digits(model)

    assert min(ring().run(node)) >= 0.93


# ---- the usual loop


@pytest.mark.parametrize("with_closure", [False, True])
def test_the_application_clips_and_accumulates_only_local_gradients(with_closure):
    """The clipped gradients 1, 2, 3 and -7 have the mean -1/4, so 100 steps raise x by 0.25."""

    def node(swarm, rank):
        model, slope = point(), [1, 2, 3, -7][rank]
        optimizer = Optimizer(SGD(model, 0.01), model, swarm)

        def backward():
            optimizer.zero_grad(set_to_none=False)
            for _ in range(2):
                (slope * model[0]).sum().backward()
            nn.utils.clip_grad_norm_(model, abs(slope))
            return 5

        for _ in range(100):
            if with_closure:
                assert optimizer.step(backward) == 5
            else:
                backward()
                optimizer.step()
            assert model[0].grad.item() == pytest.approx(slope)
        optimizer.leave()
        return model[0].item()

    assert ring().run(node) == pytest.approx([0.25] * 4, abs=1e-3)


def test_parameters_without_a_gradient():
    """Only the last site uses the first parameter, which therefore goes to that site's optimum of 10.

    All sites use the second in every other step, so it goes to 7.5. The unused third and the frozen fourth keep their
    initial values, despite the weight decay.
    """

    def node(swarm, rank):
        model = point(1, 1, 1, 1)
        model[2].data += 3
        model[3].requires_grad_(False)
        optimizer = Optimizer(
            AdamW([{"params": model[:2], "weight_decay": 0}, {"params": model[2:]}], 1), model, swarm
        )
        scheduler = falling(optimizer)
        for step in range(300):
            optimizer.zero_grad(set_to_none=True)
            if used := [model[0]] * (rank == 3) + [model[1]] * (step % 2):
                parabola(used, rank).backward()
            optimizer.step()
            scheduler.step()
        assert (model[0].grad is None) == (rank < 3)
        optimizer.leave()
        return flat(model)

    for result in ring().run(node):
        assert result[:2] == pytest.approx([10, 7.5], abs=0.3) and list(result[2:]) == [3, 0]


@pytest.mark.parametrize("kind", ["sparse", "bfloat16", "complex"])
def test_other_kinds_of_gradients(kind):
    def node(swarm, rank):
        dtype = {"sparse": torch.float32, "bfloat16": torch.bfloat16, "complex": torch.complex64}[kind]
        model = nn.Embedding(3, 1, sparse=kind == "sparse", _weight=torch.zeros(3, 1, dtype=dtype))
        optimizer = Optimizer(SGD(model.parameters(), 0.02, momentum=0.5), model, swarm)
        for _ in range(160):
            optimizer.zero_grad(set_to_none=True)
            entry = model(torch.tensor(1)) if kind == "sparse" else model.weight[1]
            (CURVATURES[rank] * (entry - OPTIMA[rank]).abs().square() / 2).backward()
            optimizer.step()
        optimizer.leave()
        return model.weight.abs().flatten().tolist()

    assert ring().run(node)[0] == pytest.approx([0, 7.5, 0], abs=0.2)


def test_a_loss_scaler_may_skip_steps_at_one_site():
    if not hasattr(torch.amp, "GradScaler"):
        pytest.skip("this torch has no loss scaler for the CPU")

    def node(swarm, rank):
        model, scaler = point(), torch.amp.GradScaler("cpu")
        optimizer = Optimizer(adam(model), model, swarm)
        for step in range(300):
            optimizer.param_groups[0]["lr"] = 0.5 * (1 - step / 300)
            optimizer.zero_grad()
            scaler.scale(parabola(model, rank) * (np.inf if rank == 1 and step % 90 == 0 else 1)).backward()
            scaler.step(optimizer)
            scaler.update()
        optimizer.leave()
        return model[0].item(), optimizer.verdict.outcome

    (result,) = set(ring().run(node))
    assert result == (pytest.approx(7.5, abs=0.1), "unchecked")


def test_the_training_goes_on_after_a_parameter_is_unfrozen():
    def node(swarm, rank):
        model = point(1, 1)
        optimizer = Optimizer(adam(model), model, swarm)
        scheduler = falling(optimizer)
        for steps in 40, 260:
            model[1].requires_grad_(steps > 40)
            descend(model, optimizer, rank, steps, scheduler)
        optimizer.leave()
        return tuple(flat(model))

    (result,) = set(ring().run(node))
    assert result == pytest.approx((7.5, 7.5), abs=0.1)


def test_unfreezing_with_a_far_lower_rate_keeps_the_duals_small():
    """The limit is twice the largest initial gradient, which is 9 * 10 at the last site."""

    def node(swarm, rank):
        model, largest = point(1, 1), 0
        inner = Adam(model, 0.1)
        optimizer = Optimizer(inner, model, swarm)
        model[1].requires_grad_(False)
        descend(model, optimizer, rank, 20)
        model[1].requires_grad_(True)
        inner.param_groups[0]["lr"] = 1e-5
        for _ in range(60):
            descend(model, optimizer, rank, 1)
            largest = max(largest, inner.state[model[0]]["exp_avg"].abs().item())
        return largest

    assert max(ring().run(node)) < 90 * 2


@pytest.mark.parametrize("set_to_none", [False, True])
def test_a_step_may_reset_the_gradients(set_to_none):
    class Resetting(SGD):
        def step(self):
            super().step()
            self.zero_grad(set_to_none)

    def node(swarm, _rank):
        model = point()
        optimizer = Optimizer(Resetting(model, 0.1), model, swarm)
        for _ in range(10):
            model[0].sum().backward()
            optimizer.step()
        assert (model[0].grad is None) == set_to_none
        return model[0].item()

    assert ring(2).run(node) == pytest.approx([-1, -1], abs=0.01)


@pytest.mark.parametrize("compressor, warns", [("qinf:bits=4", False), ("qinf:bits=2", True), ("topk:k=1%", True)])
def test_a_coarse_compressor_gets_a_warning(compressor, warns, caplog):
    def node(swarm, _rank):
        model = point(1000)
        Optimizer(adam(model), model, swarm).connect()

    ring(2, compressor=compressor).run(node)
    assert ("too coarse" in caplog.text) == warns


# ---- the end


@pytest.mark.parametrize("keys", [{}, {"rounds": 25}], ids=["no limit", "limit"])
def test_the_run_ends_with_one_model_and_its_loss(keys):
    def node(swarm, rank):
        model = network(norm=nn.BatchNorm1d)
        optimizer = Optimizer(AdamW(model.parameters(), 0.01), model, swarm, loss=lambda: loss_of(model, rank, 0))
        train(model, optimizer, rank, range(100 if keys else 93 + 3 * rank))
        optimizer.leave()
        assert model.training
        return tuple(flat(model)), optimizer.verdict, loss_of(model.eval(), rank, 0).item()

    models, verdicts, losses = zip(*ring(**keys).run(node))
    assert len(set(models)) == 1
    for verdict in verdicts:
        assert (verdict.outcome, verdict.nodes - verdict.missing) == ("unchecked", 4)
        assert verdict.objective == pytest.approx(np.mean(losses))
        assert verdict.objective < verdict.diagnostics.initial_objective / 2


def test_a_model_that_has_learnt_nothing_is_no_success():
    def node(swarm, rank):
        model = point()
        optimizer = Optimizer(Adam(model, 0.1, maximize=True), model, swarm, loss=lambda: parabola(model, rank))
        descend(model, optimizer, rank, 20)
        optimizer.leave()
        return optimizer.verdict.outcome

    with pytest.warns(p2popt.ToleranceWarning, match="no better than the initial point"):
        assert ring().run(node) == ["not converged"] * 4


def test_the_others_go_on_learning_after_a_site_has_finished():
    def node(swarm, rank):
        model = point()
        optimizer = Optimizer(adam(model), model, swarm)
        descend(model, optimizer, rank, 40 if rank == 0 else 300, falling(optimizer))
        optimizer.leave()
        return model[0].item(), optimizer.verdict.outcome, optimizer.verdict.diagnostics.ranks("missing")

    assert ring().run(node) == [(pytest.approx(OPTIMUM_OF_THREE, abs=0.1), "partial", (0,))] * 4


def test_a_site_that_finishes_in_the_second_half_is_missing(caplog):
    def node(swarm, rank):
        model = point()
        optimizer = Optimizer(adam(model), model, swarm)
        descend(model, optimizer, rank, 170 if rank == 3 else 300, falling(optimizer))
        optimizer.leave()
        return optimizer.verdict.outcome, optimizer.verdict.diagnostics.ranks("missing")

    assert ring().run(node) == [("partial", (3,))] * 4
    assert "node 0: partial: the accuracy was not checked; the result includes 3 of 4 sites" in caplog.text


@pytest.mark.parametrize("loss", [None, np.nan, np.inf, -np.inf])
def test_a_loss_that_is_not_finite_is_no_success_after_a_resume(loss):
    def node(swarm, rank, saved=None):
        model = point()
        optimizer = Optimizer(adam(model), model, swarm, loss=loss and (lambda: loss if rank else 1))
        if saved:
            optimizer.load_state_dict(saved[rank])
        descend(model, optimizer, rank, 8)
        state = copy.deepcopy(optimizer.state_dict())
        optimizer.leave()
        return optimizer.verdict.outcome if saved else state

    states = ring(2).run(node)
    outcomes = ring(2).run(lambda swarm, rank: node(swarm, rank, states))
    assert outcomes == ["not converged" if loss else "unchecked"] * 2


def test_the_start_value_has_the_first_statistics():
    """The initial loss must be evaluated with the initial batch-norm statistics, and not the trained ones."""

    def node(swarm, rank):
        model = network(norm=nn.BatchNorm1d)
        optimizer = Optimizer(AdamW(model.parameters(), 0.01), model, swarm, loss=lambda: loss_of(model, rank, 0))
        optimizer.connect()
        first = loss_of(model.eval(), rank, 0).item()
        train(model.train(), optimizer, rank, range(20))
        optimizer.leave()
        return first, optimizer.verdict.diagnostics.initial_objective

    firsts, start_values = zip(*ring(2).run(node))
    assert start_values == pytest.approx([np.mean(firsts)] * 2)


@pytest.mark.filterwarnings("ignore:.*no better than the initial point")
@pytest.mark.parametrize("keys", [{}, {"rounds": 10}], ids=["in leave", "in step"])
def test_a_loss_that_raises_leaves_the_common_model(keys):
    """The final loss evaluation divides by zero at node 0. Both nodes train on the parabola whose optimum is 10."""

    def node(swarm, rank):
        model = point()
        optimizer = Optimizer(adam(model), model, swarm, loss=lambda: 1 / rank)
        with pytest.raises(ZeroDivisionError) if rank == 0 else contextlib.nullcontext():
            descend(model, optimizer, 3, 40)
            optimizer.leave()
        return model[0].item(), optimizer.verdict.outcome

    (result,) = set(ring(2, **keys).run(node))
    assert result == (pytest.approx(10, abs=3), "not converged")


@pytest.mark.parametrize("error, waits", [(ValueError, False), (StopIteration, True)])
def test_a_node_with_an_error_does_not_wait_for_the_others(error, waits):
    """Node 0 raises in round 2, while the others train for 10 rounds. StopIteration counts as a normal end of its
    data.
    """

    def node(swarm, rank):
        model = point()
        optimizer = Optimizer(adam(model), model, swarm)
        with contextlib.suppress(error):
            try:
                descend(model, optimizer, rank, 40 if rank else 8)
                if rank == 0:
                    raise error
            finally:
                optimizer.leave()
        return optimizer.round

    assert (ring(3).run(node)[0] >= 10) == waits


# ---- faults


def kill(optimizer):
    optimizer._connection.replica.node.suspend()


def test_a_lost_site_makes_the_result_partial():
    def node(swarm, rank):
        model = point()
        optimizer = Optimizer(adam(model), model, swarm)
        descend(model, optimizer, rank, 40 if rank == 1 else 400, falling(optimizer, 400))
        if rank == 1:
            return kill(optimizer)
        optimizer.leave()
        return model[0].item(), optimizer.verdict.outcome, optimizer.verdict.diagnostics.ranks("missing")

    (result,) = set(ring().run(node)) - {None}
    assert result == (pytest.approx(OPTIMUM_OF_THREE, abs=0.1), "partial", (1,))


def test_a_node_that_returns_gets_the_second_moments():
    """Node 2 is killed after 108 steps and restarts with a new AdamW. Four steps later, its step count must exceed
    108, and its bias-corrected second moments must resemble those of node 1.
    """
    simulation, moments = ring(compute=0.08), {}

    def life(swarm, rank, rounds):
        model = perceptron()
        optimizer = Optimizer(AdamW(model.parameters(), 3e-3), model, swarm)
        learn_digits(model, optimizer, rank, 108 if optimizer.round == 0 else 4)
        state = optimizer.state[model[3].bias]
        moments[rank] = state["exp_avg_sq"] / (1 - 0.999 ** float(state["step"])), float(state["step"])
        assert accuracy_on_digits(model) > 0.6
        learn_digits(model, optimizer, rank, 4 * (rounds - optimizer.round))
        return model, optimizer

    def node(swarm, rank):
        if rank == 2:
            kill(life(swarm, rank, 27)[1])
            simulation.sleep(0.5)
        model, optimizer = life(swarm, rank, 100)
        optimizer.leave()
        return accuracy_on_digits(model), optimizer.verdict.outcome

    ((accuracy, outcome),) = set(simulation.run(node))
    ratios = moments[2][0] / moments[1][0]
    assert accuracy > 0.92 and outcome == "unchecked"
    assert moments[2][1] > 108 and 1 / 3 < ratios.min() and ratios.max() < 3


def test_two_neighbours_that_return_together_keep_small_duals():
    """The gradients are far below 1, the magnitude assumed for a node that has not yet sent its gradient sizes.

    The limit on Adam's momentum is twice the largest initial gradient.
    """
    simulation, scale = ring(compute=0.08), 1e-6

    def life(swarm, rank, rounds):
        model, largest = point(), 0
        optimizer = Optimizer(Adam(model, 0.05, eps=1e-12), model, swarm)
        while optimizer.round < rounds:
            descend(model, optimizer, rank, 4, loss=lambda *given: scale * parabola(*given))
            largest = max(largest, optimizer.state[model[0]]["exp_avg"].abs().item())
        return optimizer, largest

    def node(swarm, rank):
        if rank in (2, 3):
            kill(life(swarm, rank, 18)[0])
            simulation.sleep(0.5)
        return life(swarm, rank, 50)[1]

    assert max(simulation.run(node)) < 90 * 2 * scale


@pytest.mark.parametrize("saved_at", [2, 34, 40])
def test_state_dict_resumes_bitwise(saved_at):
    def node(swarm, rank, saved=None):
        model, file = network(norm=nn.BatchNorm1d), io.BytesIO()
        optimizer = Optimizer(AdamW(model.parameters(), 0.01), model, swarm)
        if saved:
            for target, state in zip([model, optimizer], torch.load(io.BytesIO(saved))):
                target.load_state_dict(state)
        else:
            train(model, optimizer, rank, range(saved_at))
            torch.save([model.state_dict(), optimizer.state_dict()], file)
        train(model, optimizer, rank, range(saved_at, 50))
        optimizer.leave()
        return flat(model), file.getvalue()

    models, files = zip(*ring(3).run(node))
    assert np.array_equal(models, ring(3).run(lambda swarm, rank: node(swarm, rank, files[rank])[0]))


def test_four_processes_train_on_a_ring_and_one_is_killed_and_restarted():
    """The learning rate is 0 while node 2 is away, so the result does not depend on how long it takes to restart."""
    killed, back = context.Event(), context.Value("i", 0)

    def node(swarm, is_restarted=False):
        model = perceptron()
        optimizer = Optimizer(AdamW(model.parameters(), 3e-3), model, swarm)
        if is_restarted:
            back.value = optimizer.round
        else:
            learn_digits(model, optimizer, swarm.rank, 100)
        if swarm.rank == 2 and not is_restarted:
            killed.set()
            os.kill(os.getpid(), signal.SIGKILL)
        optimizer.param_groups[0]["lr"] = 0
        while not back.value:
            learn_digits(model, optimizer, swarm.rank, 4)
        optimizer.param_groups[0]["lr"] = 3e-3
        learn_digits(model, optimizer, swarm.rank, 4 * (back.value + max(back.value, 100) - optimizer.round))
        optimizer.leave()
        return tuple(flat(model)), accuracy_on_digits(model), optimizer.verdict.outcome

    swarm = local_swarm(4, topology="ring", round_timeout=2)
    with started(node, swarm) as nodes:
        assert killed.wait(PATIENCE)
        nodes[2].join()
        with Process(node, swarm.replace(rank=2), True) as nodes[2]:
            ((_, accuracy, outcome),) = {node.result() for node in nodes}
    assert accuracy > 0.9 and outcome == "unchecked"


def test_acold_names_the_schedule_that_it_refuses():
    with pytest.raises(p2popt.Error, match="does not support a time-varying topology"):
        solve(lambda model, _rank: Adam(model, 0.1), method="acold", topology="matchings")


def test_adam_and_sgd_refuse_each_other():
    """Adam keeps second moments and SGD does not. They need extra messages, so the handshake rejects the mixture."""

    def node(swarm, rank):
        model = point()
        Optimizer((Adam, SGD)[rank](model, 0.1), model, swarm).connect()

    with pytest.raises(p2popt.Refused, match="second moments"):
        ring(2).run(node)


@pytest.mark.parametrize(
    "keys, arrays, message",
    [
        ({}, dict(rates=-np.ones(1)), "the learning rate of layer x is -1: expected 0 to"),
        ({}, dict(rates=np.ones(2)), "2 rates: expected 1"),
        ({}, dict(squares=np.zeros(2)), "second_moments does not match x: expected 3 entries"),
        ({"method": "acold:local=2"}, {}, "expected no options other than gossip and dual"),
        ({"method": "acold:gossip=2"}, {}, "gossip=2: expected less than 2/beta = 1.5"),
    ],
)
def test_misuse_of_a_custom_optimiser_is_reported(keys, arrays, message):
    def node(swarm, _rank):
        shared = OptimiserArrays(**copy.deepcopy({"dual": np.zeros(3), "rates": np.zeros(1), **arrays}))
        with p2popt.Node(swarm, np.zeros(3), _optimiser=shared) as own:
            while own.next():
                shared.rates[:] = arrays.get("rates", 0)

    with pytest.raises(p2popt.InvalidArgument, match=message):
        ring(**keys).run(node)


def test_one_swarm_serves_two_trainings():
    def node(swarm):
        results = []
        for rank in 0, 3:
            model = point()
            optimizer = Optimizer(SGD(model, 0.1), model, swarm)
            descend(model, optimizer, rank, 10 + swarm.rank)
            optimizer.leave()
            results.append((round(model[0].item()), optimizer.verdict.outcome))
        return results

    assert run(node, local_swarm(3)) == [[(0, "unchecked"), (10, "unchecked")]] * 3


# ---- batch normalisation


@pytest.mark.parametrize("shift", [0, 1])
@pytest.mark.parametrize("kind", ["gossip", "diloco", "DataParallel"])
def test_the_variance_is_that_of_the_pooled_rows(kind, shift, caplog):
    """With `shift`, the sites have different means. The variance must include that spread, and a warning must
    recommend GroupNorm.
    """
    rows = 0.1 * torch.randn(4, 120, 16, 6, generator=torch.Generator().manual_seed(0))
    rows += shift * torch.arange(4.0)[:, None, None, None]

    def node(swarm, rank):
        model = nn.Sequential(nn.BatchNorm1d(6))
        inner = SGD(model.parameters(), 0.01)
        handle = DataParallel(model, swarm) if kind == "DataParallel" else Optimizer(inner, model, swarm, every=4)
        for batch in rows[rank]:
            inner.zero_grad()
            model(batch)[0].sum().backward()
            (inner if kind == "DataParallel" else handle).step()
        handle.leave()
        return tuple(model[0].running_var.tolist())

    keys = {"gossip": {"topology": "ring"}, "diloco": {"method": "diloco"}}.get(kind, {})
    (variances,) = set(p2popt.simulate(4, **keys).run(node))
    assert variances == pytest.approx(rows.flatten(0, 2).var(0).tolist(), rel=0.15)
    assert ("GroupNorm" in caplog.text) == (shift > 0)
