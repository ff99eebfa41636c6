"""p2popt.torch uses only public names of torch, and does not look at its callers."""

import ast
import re
from pathlib import Path

import pytest

import p2popt

FILES = sorted(Path(p2popt.__file__).parent.rglob("*.py"))
HANDLE = Path(p2popt.__file__).parent / "torch/data_parallel.py"
PRIVATE = re.compile(r"_[A-Za-z]\w*")
FRAMES = {"inspect", "traceback", "f_back", "f_globals", "f_locals", "tb_frame"}
OWN_OR_DOCUMENTED = {"_point", "_is_alone", "_fields"}  # of Node, and of a named tuple
OWN_OR_DOCUMENTED |= {"_uses_optimiser", "_finish", "_offer_losses", "_wants_loss", "_give_loss"}  # of Node


def definitions(source):
    nodes = list(ast.walk(ast.parse(source)))
    stored = {node.attr for node in nodes if isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Store)}
    return stored | {node.name for node in nodes if isinstance(node, ast.FunctionDef)}


def violations(source):
    """A private attribute must be one that its class has defined itself, or has inherited from DataParallel."""
    nodes = list(ast.walk(ast.parse(source)))
    attributes = [node for node in nodes if isinstance(node, ast.Attribute)]
    defined = definitions(source) | (definitions(HANDLE.read_text()) if "(DataParallel):" in source else set())
    names = [a.attr for a in attributes if a.attr not in defined or ast.unparse(a.value) not in ("self", "super()")]
    names += [node.value for node in nodes if isinstance(node, ast.Constant) and isinstance(node.value, str)]
    for node in nodes:
        if isinstance(node, ast.Import) or (isinstance(node, ast.ImportFrom) and node.level == 0):
            names += ".".join([getattr(node, "module", ""), *(alias.name for alias in node.names)]).split(".")
    return {name for name in names if PRIVATE.fullmatch(name) or name in FRAMES} - OWN_OR_DOCUMENTED


def test_the_package():
    users = [path for path in FILES if re.search(r"^\s*(import|from) torch", path.read_text(), re.M)]
    assert len(users) > 10 and {path.name: found for path in users if (found := violations(path.read_text()))} == {}


@pytest.mark.parametrize(
    "source",
    [
        "torch._C",
        "self._modules",
        "tensor.grad._version",
        "getattr(optimizer, '_step_count')",
        "from torch.utils._pytree import tree_map",
        "sys._getframe(1)",
        "import inspect",
    ],
)
def test_the_check_finds(source):
    assert violations(source)
