"""Measures the CPU time and the peak memory of a command and all its child processes, on Linux."""
import os
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path


@dataclass
class Cost:
    seconds: float
    peak: float  # bytes: the sum of the peaks of all processes
    rounds: int = 0
    sent: float = 0  # bytes of one node


def note_peaks(pid: str, peaks: dict) -> None:
    try:
        status = dict(line.split(":", 1) for line in Path(f"/proc/{pid}/status").read_text().splitlines())
        peaks[pid] = 1024 * int(status["VmHWM"].split()[0])
        for child in Path(f"/proc/{pid}/task/{pid}/children").read_text().split():
            note_peaks(child, peaks)
    except (OSError, KeyError):  # the process has ended
        pass


def measure(*command, env=None) -> tuple[Cost, str]:
    """Run a command, and return its cost and its output."""
    with tempfile.TemporaryFile("w+") as out, tempfile.TemporaryFile("w+") as errors:
        process, peaks = subprocess.Popen(list(map(str, command)), stdout=out, stderr=errors, env=env), {}
        while not (ended := os.wait4(process.pid, os.WNOHANG))[0]:
            note_peaks(str(process.pid), peaks)
            time.sleep(0.02)
        process.returncode = os.waitstatus_to_exitcode(ended[1])
        out.seek(0)
        errors.seek(0)
        if process.returncode != 0:
            sys.exit(f"{process.args} has failed: {errors.read()}{out.read()}")
        return Cost(ended[2].ru_utime + ended[2].ru_stime, sum(peaks.values())), out.read()
