"""The recipe of SLOW LINKS in p2popt-pytorch(7), as the page prints it."""

import runpy

import pytest
from processes import local_swarm, run
from test_tutorial import SOURCE, tutorial

import p2popt

torch = pytest.importorskip("torch")

ROUNDS, SEED, SYMBOLS = 24, 2, 64  # with fewer rounds, the start-up traffic would dominate


def test_the_recipe_is_the_measured_training_with_a_quarter_of_a_bit():
    """Real nodes run the code from the manual. They must end with the same model as the benchmark behind its table,
    and send at most 0.25 bits per parameter and step.
    """
    bench, page = runpy.run_path(str(SOURCE / "bench/training/language_model.py")), {}
    exec(tutorial("slow.py"), page)
    row, nodes = bench["ROWS"]["recipe"], bench["NODES"]
    steps = ROUNDS * row.every
    torch.set_num_threads(1)
    torch.manual_seed(SEED)
    text = (torch.randint(SYMBOLS, (steps, nodes, 2, 1)) + torch.arange(bench["CONTEXT"] + 1)) % SYMBOLS

    def new_model():
        torch.manual_seed(SEED)
        return bench["Transformer"](SYMBOLS)

    def weights(model):
        return torch.nn.utils.parameters_to_vector(model.parameters()).tolist()

    def as_written(swarm):
        model = new_model()
        losses = map(model, text[:, swarm.rank])
        page["train"](model, swarm, lambda: next(losses), ROUNDS, row.rate)
        return weights(model)

    replicas = run(as_written, local_swarm(nodes, topology="ring"))
    models = [new_model() for _ in range(nodes)]
    simulation = p2popt.simulate(nodes, **row.keys)
    sent = simulation.run(lambda swarm, rank: bench["train_node"](models[rank], row, swarm, text[:, rank]))
    assert all(replica == weights(models[0]) for replica in replicas)
    assert 8 * max(sent) / steps / len(replicas[0]) <= 0.25
    assert models[0](text[0, 0]) < new_model()(text[0, 0]) / 10
