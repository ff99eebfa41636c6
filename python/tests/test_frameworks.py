"""Lightning and Accelerate give the same model as a plain loop that averages gradients or parameters."""

import numpy as np
import pytest

torch = pytest.importorskip("torch")

from processes import run
from torch import nn
from training import exact_swarm, flat, loss_of, momentum, network

from p2popt.torch import DataParallel, Optimizer

STEPS = 10
LIMIT = 2.0  # of the norm of a gradient
cases = pytest.mark.parametrize("kind, precision", [(Optimizer, "32"), (DataParallel, "bf16"), (DataParallel, "16")])


def loss_at(model, rank, step, precision):
    """The gradient grows, so that it is clipped. One step overflows with loss scaling."""
    return 1.25**step * loss_of(model, rank, step) * (np.inf if (rank, step, precision) == (1, 4, "16") else 1)


def schedule(optimizer):
    return torch.optim.lr_scheduler.ExponentialLR(optimizer, 0.9)


def wrap(kind, model, swarm):
    """Return the model, the optimizer, and the one of them that has the node."""
    if kind is Optimizer:
        optimizer = Optimizer(momentum(model), model, swarm)
        return model, optimizer, optimizer
    return model, momentum(model), DataParallel(model, swarm)


def check(node, kind, precision):
    """Run `node` in two processes, and compare the result with a plain PyTorch loop.

    The reference for Optimizer averages the parameters of two models, and that for DataParallel averages gradients.
    """
    models = [network() for _ in range(2 if kind is Optimizer else 1)]
    optimizers = list(map(momentum, models))
    for step in range(STEPS):
        for own, (model, optimizer) in enumerate(zip(models, optimizers)):
            ranks = [own] if kind is Optimizer else [0, 1]
            optimizer.param_groups[0]["lr"] = 0.05 * 0.9**step
            optimizer.zero_grad()
            (sum(loss_at(model, rank, step, precision) for rank in ranks) / len(ranks)).backward()
            if nn.utils.clip_grad_norm_(model.parameters(), LIMIT).isfinite():
                optimizer.step()
        for a, b in zip(models[0].state_dict().values(), models[-1].state_dict().values()):
            b.copy_(a.copy_((a + b) / 2))
    rounds, results = zip(*run(node, exact_swarm()))
    assert rounds == (STEPS, STEPS) and np.array_equal(*results)
    assert results[0] == pytest.approx(flat(models[0]), abs=1e-5 if precision == "32" else 5e-3)


def lightning_precision(plugin, precision):
    """Lightning scales losses on a CPU only with an explicit plugin."""
    if precision == "16":
        return {"plugins": [plugin("16-mixed", "cpu", torch.amp.GradScaler("cpu", 256))]}
    return {"precision": "bf16-mixed" if precision == "bf16" else precision}


@cases
def test_the_trainer_of_lightning_clips_and_resumes(kind, precision, tmp_path):
    pl = pytest.importorskip("pytorch_lightning")

    class Module(pl.LightningModule):
        def __init__(self, swarm):
            super().__init__()
            self.swarm = swarm
            self.model, *self.parts = wrap(kind, network(swarm.rank), swarm)

        def configure_optimizers(self):
            optimizer = self.parts[0]
            return [optimizer], [{"scheduler": schedule(optimizer), "interval": "step"}]

        def training_step(self, _batch):
            return loss_at(self.model, self.swarm.rank, self.parts[1].round, precision)

        def validation_step(self, _batch):
            loss_of(self.model, 0, 0)

        def on_save_checkpoint(self, checkpoint):
            checkpoint["sync"] = self.parts[1].state_dict() if kind is DataParallel else None

        def on_load_checkpoint(self, checkpoint):
            if kind is DataParallel:
                self.parts[1].load_state_dict(checkpoint["sync"])

        def on_train_end(self):
            self.trainer.save_checkpoint(tmp_path / str(self.swarm.rank))
            self.parts[1].leave()

    def fit(swarm, epochs, checkpoint):
        module, batches = Module(swarm), torch.utils.data.DataLoader(range(STEPS // 2))
        quiet = dict(logger=False, enable_checkpointing=False, enable_progress_bar=False, accelerator="cpu")
        settings = lightning_precision(pl.plugins.MixedPrecision, precision)
        trainer = pl.Trainer(max_epochs=epochs, gradient_clip_val=LIMIT, **quiet, **settings)
        trainer.fit(module, batches, batches, ckpt_path=checkpoint)
        return module.parts[1].round, flat(module)

    run(lambda swarm: fit(swarm, 1, None), exact_swarm())
    check(lambda swarm: fit(swarm, 2, tmp_path / str(swarm.rank)), kind, precision)


@cases
def test_the_fabric_of_lightning(kind, precision):
    lf = pytest.importorskip("lightning_fabric")

    def node(swarm):
        fabric = lf.Fabric(accelerator="cpu", **lightning_precision(lf.plugins.MixedPrecision, precision))
        model, optimizer, owner = wrap(kind, network(swarm.rank), swarm)
        scheduler = schedule(optimizer)
        model, optimizer = fabric.setup(model, optimizer)
        for step in range(STEPS):
            optimizer.zero_grad()
            fabric.backward(loss_at(model, swarm.rank, step, precision))
            fabric.clip_gradients(model, optimizer, max_norm=LIMIT, error_if_nonfinite=False)
            optimizer.step()
            scheduler.step()
        owner.leave()
        return owner.round, flat(model)

    check(node, kind, precision)


@cases
def test_accelerate_clips_and_resumes(kind, precision, tmp_path):
    accelerate = pytest.importorskip("accelerate")

    def fit(swarm, steps):
        accelerator = accelerate.Accelerator(cpu=True, mixed_precision="bf16" if precision == "bf16" else "no")
        if precision == "16":  # Accelerate makes a scaler only for a GPU
            accelerator.scaler = torch.amp.GradScaler("cpu", 256)
            accelerator.unscale_gradients = lambda: accelerator.scaler.unscale_(own)
        model, own, owner = wrap(kind, network(swarm.rank), swarm)
        model, optimizer, scheduler = accelerator.prepare(model, own, schedule(own))
        if kind is DataParallel:
            accelerator.register_for_checkpointing(owner)
        if steps.start:
            accelerator.load_state(tmp_path / str(swarm.rank))
        for step in steps:
            optimizer.zero_grad()
            accelerator.backward(loss_at(model, swarm.rank, step, precision))
            accelerator.clip_grad_norm_(model.parameters(), LIMIT)
            optimizer.step()
            scheduler.scheduler.step()  # Accelerate would skip it after an overflow.
        accelerator.save_state(tmp_path / str(swarm.rank))
        owner.leave()
        return owner.round, flat(model)

    run(lambda swarm: fit(swarm, range(2)), exact_swarm())
    check(lambda swarm: fit(swarm, range(2, STEPS)), kind, precision)
