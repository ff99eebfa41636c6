"""sizes_restart.py [DIM [VICTIM]]: kill one of three real nodes while it measures a dense Hessian, and restart it.

The nodes are processes that communicate over TCP, with timeouts that are shorter than a large factorisation. The
script fails unless all converge and none is taken for silent. The output has the format of run-bench.sh.
"""
import logging.handlers
import os
import signal
import sys
import time

import numpy as np
from processes import Process, local_swarm, started
from sizes import CONDITIONS, problem

import p2popt

DIM = int(sys.argv[1]) if len(sys.argv) > 1 else 1500
VICTIM = int(sys.argv[2]) if len(sys.argv) > 2 else 1
NODES, PATIENCE = 3, 1800
FUNCTIONS, BEST = problem(DIM, CONDITIONS["hard"], NODES)


def run_node(swarm, is_restarted=False):
    log, gradients_in_round = logging.handlers.BufferingHandler(sys.maxsize), 0
    logging.getLogger().addHandler(log)

    def end_round(_):
        nonlocal gradients_in_round
        gradients_in_round = 0

    def evaluate(x):
        """Only a Hessian needs this many gradients in one round."""
        nonlocal gradients_in_round
        gradients_in_round += 1
        if gradients_in_round == DIM * 3 // 4 and swarm.rank == VICTIM and not is_restarted:
            os.kill(os.getpid(), signal.SIGKILL)
        return FUNCTIONS[swarm.rank](x)

    result = p2popt.minimize(evaluate, np.zeros(DIM), jac=True, swarm=swarm, callback=end_round)
    error = np.linalg.norm(result.x - BEST) / np.linalg.norm(BEST)
    lines = [record.getMessage() for record in log.buffer]
    assert result.verdict.outcome == "converged" and error < 1e-6, (result.message, error, lines)
    assert not any("silent for" in line for line in lines), lines
    return {"rounds": result.nit, "relative error": error, "CPU s": time.process_time()}


def main():
    swarm = local_swarm(NODES, round_timeout="2s", max_round_timeout="2s")
    with started(run_node, swarm) as nodes:
        nodes[VICTIM].join(PATIENCE)
        assert nodes[VICTIM].exitcode == -signal.SIGKILL, "the victim has not measured a Hessian"
        with Process(run_node, swarm.replace(rank=VICTIM), True) as nodes[VICTIM]:
            for rank, node in enumerate(nodes):
                for unit, value in node.result(PATIENCE).items():
                    print(f"row\trestart\tnode {rank}\t{DIM}\t{value:.5g}\t{unit}")


if __name__ == "__main__":
    main()
