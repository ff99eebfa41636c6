"""An argument with a wrong type or shape gives an error that names it."""

import inspect
import re

import numpy as np
import pytest

import p2popt
from p2popt.minimizing import _solve

X, Y, X0 = np.eye(4), np.arange(4.0), np.zeros(4)
F = [lambda x, i=i: x - np.arange(4.0) * i for i in range(3)]
SWARM = p2popt.Swarm(["tcp://127.0.0.1:1", "tcp://127.0.0.1:2"], rank=0, security="none")
CALLS = {
    p2popt.minimize: dict(fun=None, x0=X0, jac=F),
    p2popt.solve_vi: dict(operator=F, x0=X0),
    p2popt.fit: dict(X=X, y=Y, problem="ridge"),
    p2popt.lab.compare: dict(X=X, y=Y, problem="ridge", methods=["dgd"]),
    p2popt.solve_coupled: dict(problems=[]),
    p2popt.CoupledProblem: dict(dim=4, gradient=F[0]),
    p2popt.Node: dict(swarm=SWARM, x=X0, g=X0.copy()),
    p2popt.averager.Averager: dict(swarm=SWARM, layers={"w": 4}),
    p2popt.Swarm: dict(nodes=2),
    p2popt.simulate: dict(nodes=2),
    p2popt.Topology: dict(spec="ring", nodes=4),
    p2popt.Compressor: dict(spec="identity", dim=4),
    p2popt.compress: dict(x=Y, spec="identity"),
    p2popt.Aggregator: dict(spec="median", count=3, dim=4),
    p2popt.aggregate: dict(arrays=X, spec="median"),
    p2popt.load_model: {},
    p2popt.read_run: {},
    p2popt.plot: {},
    p2popt.init: {},
    p2popt.keygen: {},
}
ANYTHING = {"args", "host", "seat", "_optimiser", "ax"}  # internal, or passed on as they are
ANY_SHAPE = {(p2popt.compress, "x"), (p2popt.aggregate, "arrays"), (p2popt.CoupledProblem, "share")}


def arguments():
    for function in CALLS:
        found = dict(inspect.signature(function).parameters)
        if "keywords" in found:
            found.update({n: p for n, p in inspect.signature(_solve).parameters.items() if p.kind == p.KEYWORD_ONLY})
        for name, parameter in found.items():
            if name not in ANYTHING and parameter.kind not in (parameter.VAR_KEYWORD, parameter.VAR_POSITIONAL):
                yield function, name


def test_each_public_function_is_tried():
    assert {f for name in p2popt.__all__ if inspect.isfunction(f := getattr(p2popt, name))} - {*CALLS} == {
        p2popt.launcher  # has no arguments
    }


def test_a_wrong_type_or_shape_names_the_argument():
    unclear = []
    for function, name in arguments():
        for value in object(), np.ones((3, 5, 2)):
            if isinstance(value, np.ndarray) and (function, name) in ANY_SHAPE:
                continue
            try:
                function(**{**CALLS[function], name: value})
                unclear.append(f"{function.__name__} accepts {name}={type(value)}")
            except Exception as error:
                if not (
                    isinstance(error, p2popt.InvalidArgument) and re.search(rf"\b{name}\b(?s:.*)expected", str(error))
                ):
                    unclear.append(f"{function.__name__}({name}={type(value)}): {error!r}")
    assert not unclear, "\n".join(unclear)


def test_an_integer_is_the_shape_of_a_layer():
    """The mean operator is x - (0, 1, 2, 3), whose halves both project onto the vertex (0, 1)."""
    result = p2popt.solve_vi(F, X0, layers={"u": 2, "v": np.int64(2)}, set="simplex|simplex")
    assert result.x == pytest.approx([0, 1, 0, 1], abs=1e-4)
    with pytest.raises(p2popt.WrongType, match=r"layers is \[2, 2\]: expected a dict"):
        p2popt.solve_vi(F, X0, layers=[2, 2])


def test_minimize_explains_the_number_of_nodes():
    with pytest.raises(p2popt.InvalidArgument, match="nodes is not an argument.*list of functions"):
        p2popt.minimize(None, X0, jac=F, nodes=8)


@pytest.mark.parametrize("keywords", [{"topology": "ring\0x"}, {"topology\0x": "ring"}, {"set": "simplex\0x"}])
def test_a_null_character_does_not_truncate_a_string(keywords):
    with pytest.raises(p2popt.InvalidArgument, match="null character"):
        p2popt.minimize(None, X0, jac=F, **keywords)


def test_an_error_in_the_bounds_names_no_internal_function():
    with pytest.raises(p2popt.InvalidArgument) as error:
        p2popt.minimize(None, X0, jac=F, bounds=[(1, 0)])
    assert "problem_of" not in str(error.value)


def test_numpy_scalars_mean_the_same_as_those_of_python():
    swarm = p2popt.Swarm(np.int64(2), search=np.True_, rounds=np.int32(7), tolerance=np.float32(0.5))
    expected = p2popt.Swarm(2, search=True, rounds=7, tolerance=0.5)
    assert len(swarm) == 2 and all(swarm[key] == expected[key] for key in ("search", "rounds", "tolerance"))
