"""The callbacks for the Trainers of Hugging Face and of Lightning. Each node is a process."""

import logging
import os
import signal

import numpy as np
import pytest

torch = pytest.importorskip("torch")
transformers = pytest.importorskip("transformers")
peft = pytest.importorskip("peft")
lightning = pytest.importorskip("lightning")

from processes import Process, local_swarm, run, started
from torch import nn
from training import flat, momentum, network, samples
from transformers import EarlyStoppingCallback, LlamaConfig, LlamaForCausalLM, Trainer, TrainingArguments

import p2popt
from p2popt.torch import LightningCallback, TrainerCallback


def exact_swarm():
    return local_swarm(2, compressor="identity")


def without_warnings(function):
    def node(swarm):
        warnings, handler = [], logging.Handler(logging.WARNING)
        handler.emit = lambda record: warnings.append(record.getMessage())
        logging.getLogger("p2popt").addHandler(handler)
        result = function(swarm)
        assert not warnings
        return result

    return node


def die():
    os.kill(os.getpid(), signal.SIGKILL)


def with_a_restart(node):
    """Return the results of node 0 and of the second start of node 1. With two nodes, node 0 waits for it."""
    swarm = exact_swarm()
    with started(lambda own: node(own, False), swarm) as nodes:
        nodes[1].join()
        assert nodes[1].exitcode == -signal.SIGKILL
        with Process(node, swarm.replace(rank=1), True) as restarted:
            return nodes[0].result(), restarted.result()


# ---- Hugging Face


def language_model(lora=False, seed=1):
    torch.manual_seed(seed)
    sizes = dict(hidden_size=16, intermediate_size=16, num_hidden_layers=1, num_attention_heads=2)
    model = LlamaForCausalLM(LlamaConfig(vocab_size=32, tie_word_embeddings=True, initializer_range=0.2, **sizes))
    return (
        peft.get_peft_model(model, peft.LoraConfig(r=2, target_modules=["v_proj"], task_type="CAUSAL_LM"))
        if lora
        else model
    )


def sequences(*ranks, count=8):
    rows = torch.cat([16 * rank + (torch.arange(count)[:, None] + torch.arange(6)) % 16 for rank in ranks])
    return torch.utils.data.StackDataset(input_ids=rows, labels=rows)


class At(transformers.TrainerCallback):
    def __init__(self, step, action):
        self.step, self.action = step, action

    def on_step_end(self, args, state, control, **_):
        if state.global_step == self.step:
            self.action(control)


def trainer_of(model, folder, ranks, callbacks, count=8, **options):
    """With the default options, each step accumulates all of a node's sequences in two batches."""
    defaults = dict(per_device_train_batch_size=4 * len(ranks), gradient_accumulation_steps=2, max_steps=6)
    defaults.update(learning_rate=0.02, eval_strategy="steps", eval_steps=2, save_steps=2, logging_strategy="no")
    arguments = TrainingArguments(
        folder, use_cpu=True, disable_tqdm=True, **{"report_to": "none", **defaults, **options}
    )
    data = sequences(*ranks, count=count)
    return Trainer(model, arguments, train_dataset=data, eval_dataset=data, callbacks=callbacks)


def losses_of(trainer):
    return [entry["eval_loss"] for entry in trainer.state.log_history if "eval_loss" in entry]


@pytest.mark.parametrize("lora", [False, True])
def test_two_trainers_evaluate_and_save_as_one_with_all_data(lora, tmp_path):
    def train(ranks, callbacks, folder):
        model = language_model(lora)
        trainer = trainer_of(model, tmp_path / folder, ranks, callbacks, gradient_checkpointing=True)
        trainer.train()
        return flat(model), losses_of(trainer)

    def node(swarm):
        result = train([swarm.rank], [callback := TrainerCallback(swarm)], str(swarm.rank))
        assert callback.sync.round == 6
        return result

    (weights, losses), other = run(without_warnings(node), exact_swarm())
    with Process(train, [0, 1], [], "all") as alone:
        expected_weights, expected_losses = alone.result()
    assert np.array_equal(weights, other[0]) and losses == other[1] == pytest.approx(expected_losses, abs=1e-4)
    assert len(losses) == 3 and weights == pytest.approx(expected_weights, abs=1e-3)
    folder = tmp_path / "1/checkpoint-6"
    saved = (
        peft.PeftModel.from_pretrained(language_model(), folder) if lora else LlamaForCausalLM.from_pretrained(folder)
    )
    assert np.array_equal(flat(saved), weights)


def test_trainers_stop_early_by_the_mean_loss_and_load_the_same_best_model(tmp_path):
    """No evaluation improves the loss by 100. Node 0 has a patience of 1, so all stop at the second one,
    in step 4.
    """

    def node(swarm):
        callbacks = [EarlyStoppingCallback(1 + 5 * swarm.rank, 100), TrainerCallback(swarm)]
        options = dict(max_steps=40, load_best_model_at_end=True, metric_for_best_model="loss")
        trainer = trainer_of(
            model := language_model(), tmp_path / str(swarm.rank), [swarm.rank], callbacks, **options
        )
        trainer.train()
        return tuple(flat(model)), trainer.state.best_metric, trainer.state.global_step

    first, second = run(without_warnings(node), exact_swarm())
    assert first == second and first[2] == 4


def test_reporters_receive_the_mean_loss(tmp_path):
    class Reporter(transformers.TrainerCallback):
        losses = []

        def on_log(self, args, state, control, logs, **_):
            self.losses += [logs["eval_loss"]] if "eval_loss" in logs else []

    def node(swarm):
        transformers.integrations.INTEGRATION_TO_CALLBACK["mine"] = Reporter
        folder, callbacks = tmp_path / str(swarm.rank), [TrainerCallback(swarm)]
        trainer = trainer_of(language_model(), folder, [swarm.rank], callbacks, report_to="mine")
        trainer.train()
        assert Reporter.losses == losses_of(trainer)
        return Reporter.losses

    first, second = run(node, exact_swarm())
    assert first == second and len(first) == 3


def test_one_trainer_that_stops_stops_all(tmp_path):
    def node(swarm):
        stop = At(3 if swarm.rank == 1 else -1, lambda control: setattr(control, "should_training_stop", True))
        trainer = trainer_of(
            model := language_model(), tmp_path / str(swarm.rank), [swarm.rank], [TrainerCallback(swarm), stop]
        )
        trainer.train()
        return tuple(flat(model)), losses_of(trainer), trainer.state.global_step

    first, second = run(without_warnings(node), exact_swarm())
    assert first == second and first[2] == 3


@pytest.mark.parametrize("resumes", [False, True])
def test_a_killed_trainer_is_started_again(resumes, tmp_path):
    def node(swarm, again):
        callbacks = [TrainerCallback(swarm), At(3 if swarm.rank == 1 and not again else -1, lambda _: die())]
        model = language_model(seed=1 + again)
        options = dict(count=16, max_steps=8, eval_strategy="epoch")
        trainer = trainer_of(model, tmp_path / str(swarm.rank), [swarm.rank], callbacks, **options)
        trainer.train(resume_from_checkpoint=again and resumes)
        return tuple(flat(model)), losses_of(trainer)[-2:], trainer.state.global_step

    first, second = with_a_restart(node)
    assert first == second and first[2] == 8


def test_trainers_with_different_numbers_of_steps_are_refused(tmp_path):
    def node(swarm):
        options = dict(count=8 + 8 * swarm.rank, max_steps=-1, num_train_epochs=2)
        with pytest.raises(p2popt.InvalidArgument, match="2 at node 0, 4 at node 1: set the same max_steps"):
            trainer_of(language_model(), tmp_path, [swarm.rank], [TrainerCallback(swarm)], **options).train()

    run(node, exact_swarm())


# ---- Lightning


class Classifier(lightning.LightningModule):
    """Its steps bypass the module's own forward pass. A batch is just an index, for which `samples` generates the
    data.
    """

    def __init__(self, ranks, seed=0, action=lambda module: None):
        super().__init__()
        self.net, self.ranks, self.action, self.losses = network(seed), ranks, action, []

    def loss(self, batch):
        x, y = map(torch.cat, zip(*(samples(rank, int(batch)) for rank in self.ranks)))
        return nn.functional.cross_entropy(self.net(x), y)

    def training_step(self, batch):
        self.log("own_loss", loss := self.loss(batch))
        return loss

    def validation_step(self, batch):
        self.log("val_loss", self.loss(batch + 50), batch_size=1)

    def on_train_batch_end(self, *_):
        self.action(self)

    def on_train_epoch_end(self):
        self.losses.append(self.trainer.callback_metrics["val_loss"].item())

    def configure_optimizers(self):
        return [optimizer := momentum(self)], [torch.optim.lr_scheduler.ExponentialLR(optimizer, 0.8)]


def fit(module, folder, callbacks, checkpoint=None, **options):
    """An epoch has five batches, in three steps."""
    quiet = dict(logger=False, enable_progress_bar=False, enable_model_summary=False, accelerator="cpu")
    best = lightning.pytorch.callbacks.ModelCheckpoint(folder, monitor="val_loss", save_last=True)
    options = {"max_epochs": 4, "accumulate_grad_batches": 2, "gradient_clip_val": 0.2, **options}
    trainer = lightning.Trainer(callbacks=[best, *callbacks], **quiet, **options)
    batches = torch.utils.data.DataLoader(range(5))
    trainer.fit(module, batches, batches, ckpt_path=checkpoint)
    return trainer


def test_two_lightning_trainers_validate_and_save_as_one_with_all_data(tmp_path):
    def train(ranks, callbacks, folder):
        best = fit(module := Classifier(ranks), tmp_path / folder, callbacks).checkpoint_callback
        saved = Classifier.load_from_checkpoint(best.best_model_path, ranks=ranks)
        return [*flat(module), *flat(saved), *module.losses, best.best_model_score.item()]

    def node(swarm):
        result = train([swarm.rank], [callback := LightningCallback(swarm)], str(swarm.rank))
        assert callback.sync.round == 12
        return result

    first, second = run(without_warnings(node), exact_swarm())
    with Process(train, [0, 1], [], "all") as alone:
        assert first == second == pytest.approx(alone.result(), abs=1e-5)


class Alternating(Classifier):
    """Two optimizers take turns with their own backward passes, as those of a GAN do."""

    def __init__(self, ranks):
        super().__init__(ranks)
        self.automatic_optimization = False

    def training_step(self, batch):
        for optimizer in self.optimizers():
            self.toggle_optimizer(optimizer)
            optimizer.zero_grad()
            self.manual_backward(self.loss(batch))
            optimizer.step()
            self.untoggle_optimizer(optimizer)

    def configure_optimizers(self):
        return momentum(self.net[:3]), momentum(self.net[3:])


def test_lightning_with_manual_optimization(tmp_path):
    def train(ranks, callbacks):
        options = dict(max_epochs=2, accumulate_grad_batches=1, gradient_clip_val=None)
        fit(module := Alternating(ranks), tmp_path / str(ranks), callbacks, **options)
        return [*flat(module), *module.losses]

    first, second = run(without_warnings(lambda own: train([own.rank], [LightningCallback(own)])), exact_swarm())
    with Process(train, [0, 1], []) as alone:
        assert first == second == pytest.approx(alone.result(), abs=1e-5)


def test_one_lightning_trainer_that_stops_early_stops_all(tmp_path):
    """No epoch improves the loss by 100. Node 0 has a patience of 1, so all stop after two epochs of three steps."""

    def node(swarm):
        options = dict(min_delta=100, patience=1 + 5 * swarm.rank, check_on_train_epoch_end=False)
        stopping = lightning.pytorch.callbacks.EarlyStopping("val_loss", **options)
        fit(
            module := Classifier([swarm.rank]),
            tmp_path / str(swarm.rank),
            [stopping, callback := LightningCallback(swarm)],
        )
        return tuple(flat(module)), stopping.best_score.item(), callback.sync.round

    first, second = run(without_warnings(node), exact_swarm())
    assert first == second and first[2] == 6


@pytest.mark.parametrize("resumes", [False, True])
def test_a_killed_lightning_trainer_is_started_again(resumes, tmp_path):
    def node(swarm, again):
        def action(module):
            if (swarm.rank, module.global_step, again) == (1, 4, False):
                die()

        module, folder = Classifier([swarm.rank], int(again), action), tmp_path / str(swarm.rank)
        trainer = fit(module, folder, [LightningCallback(swarm)], folder / "last.ckpt" if again and resumes else None)
        return tuple(flat(module)), module.losses[-2:], trainer.global_step, trainer.current_epoch

    first, second = with_a_restart(node)
    assert first == second and first[2:] == (12, 4)
