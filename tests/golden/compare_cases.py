"""Usage: compare_cases.py FOLDER RECORDED-FILE...

Checks that FOLDER has a regenerated copy of each file. The last digits depend on the BLAS and the processor, so numbers
are compared with a tolerance.
"""
import json
import math
import sys
from pathlib import Path

# Some recorded problems list these properties for information. golden-run does not read them.
INFORMATIVE = {"L", "mu", "optimum"}


def differences(old, new, place):
    if isinstance(old, dict) and isinstance(new, dict):
        for key in sorted((old.keys() - INFORMATIVE) | new.keys()):
            yield from differences(old.get(key), new.get(key), f"{place}/{key}")
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        for index, pair in enumerate(zip(old, new)):
            yield from differences(*pair, f"{place}/{index}")
    elif old != new:
        are_floats = isinstance(old, float) and isinstance(new, float)
        if not (are_floats and math.isclose(old, new, rel_tol=1e-9, abs_tol=1e-11)):
            yield f"{place}: recorded {old}, but regenerated {new}"


if __name__ == "__main__":
    folder, *files = map(Path, sys.argv[1:])
    for file in files:
        recorded, regenerated = (json.loads(path.read_text()) for path in (file, folder / file.name))
        if first := next(differences(recorded, regenerated, file.name), None):
            sys.exit(first)
