"""The scripts of examples/torch, as their users start them."""

import collections
import math
import os
import re
import signal
import subprocess
import sys
from pathlib import Path

import pytest
from processes import PATIENCE, free_ports

pytest.importorskip("torch", minversion="2.1")

SOURCE = Path(os.environ["SRCDIR"])
EXAMPLES = SOURCE / "examples/torch"


@pytest.fixture
def start(tmp_path):
    """Start Python with arguments and further variables. The end of the test kills it with its children."""
    processes = []

    def start(*arguments, **variables):
        command, environment = [sys.executable, *map(str, arguments)], {**os.environ, **variables}
        options = dict(cwd=tmp_path, env=environment, stdout=subprocess.PIPE, text=True, start_new_session=True)
        processes.append(subprocess.Popen(command, stdin=subprocess.DEVNULL, **options))
        return processes[-1]

    yield start
    for process in processes:
        if process.poll() is None:
            os.killpg(process.pid, signal.SIGTERM)  # torchrun passes it on to its workers
        process.wait()


def numbers(process, pattern):
    output = process.communicate(timeout=5 * PATIENCE)[0]
    assert process.returncode == 0, output
    return [float(number) for number in re.findall(pattern + r" ([\d.]+)", output)]


def test_the_gpt_under_torchrun_beats_the_frequencies_of_the_bytes(start):
    text = SOURCE / "doc/SECURITY.md"
    counts = collections.Counter(text.read_bytes())
    entropy = -sum(count * math.log(count / counts.total()) for count in counts.values()) / counts.total()
    torchrun = "-m", "torch.distributed.run", "--nproc-per-node=2", f"--master-port={free_ports(1)[0]}"
    first, second = numbers(start(*torchrun, EXAMPLES / "gpt_torchrun.py", text, "--steps=100"), "validation loss")
    assert first == second < entropy - 0.2


def test_the_trainer_with_lora_learns_the_data_of_both_sites(start, tmp_path):
    for name in "transformers", "peft", "accelerate":
        pytest.importorskip(name)
    meeting = dict(
        P2POPT_MEET=f"127.0.0.1:{free_ports(1)[0]}", P2POPT_SECRET="a secret of this test", P2POPT_NODES="2"
    )
    sites = [start(EXAMPLES / "lora_trainer.py", r, P2POPT_RANK=r, HF_HUB_OFFLINE="1", **meeting) for r in "01"]
    first, second = (numbers(site, r"loss on the data of site \d:") for site in sites)
    assert first == second and len(first) == 2 and max(first) < math.log(16) / 2
    assert len({(tmp_path / rank / "adapter_model.safetensors").read_bytes() for rank in "01"}) == 1


def test_two_computers_meet_with_a_ticket(start):
    script = EXAMPLES / "two_computers.py", "--host=127.0.0.1", "--yes"
    first = start(*script)
    second = start(*script, first.stdout.readline().strip())
    for computer in first, second:
        assert numbers(computer, "accuracy on all four clusters:")[0] > 0.93
