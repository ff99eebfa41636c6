"""The optimiser state that each release has recorded with stored.py opens as it is."""

import platform

import pytest

torch = pytest.importorskip("torch")

import stored  # noqa: E402
from processes import local_swarm, run  # noqa: E402
from training import accuracy, flat  # noqa: E402


@pytest.mark.skipif(platform.machine() != "x86_64", reason="the files were recorded on x86-64")
@pytest.mark.parametrize("release", stored.RELEASES)
def test_training_continues_with_the_model_the_round_and_the_moments(release):
    def node(swarm, steps, resumes):
        file = stored.RECORDS / release / f"python/optimizer-{swarm.rank}.pt"
        model, optimizer = stored.torch_node(swarm, steps, file if resumes else None)
        state = optimizer.round, {int(moments["step"]) for moments in optimizer.state_dict()["state"].values()}
        optimizer.leave()
        return state, accuracy(model), flat(model)

    for end in stored.HALF, 4 * stored.HALF:
        unbroken = run(lambda swarm: node(swarm, range(end), False), local_swarm(2))[0]
        resumed = run(lambda swarm: node(swarm, range(stored.HALF, end), True), local_swarm(2))[0]
        assert resumed[0] == unbroken[0] and resumed[0][1] == {end}
        assert resumed[1] > max(unbroken[1] - 0.02, 0.95 if end > stored.HALF else 0.8)
        assert abs(resumed[2] - unbroken[2]).max() < 0.2
