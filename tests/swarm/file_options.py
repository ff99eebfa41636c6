"""Gives every text option the path of a named pipe, which reveals any attempt to read it."""
import json
import os
import subprocess
import threading

P2POPT, PIPE = os.environ["P2POPT"], "private.csv"
opened = threading.Event()


def watch():
    while True:
        with open(PIPE, "w"):  # blocks until there is a reader, which then waits for the end of the file
            opened.set()


def opens_file(family, spec):
    """A method may reject a topology before it looks at its options."""
    for topology in ("star", "complete") if family == "method" else ("complete",):
        settings = {"topology": topology, "problem": "logistic:lambda=1", "data": "sample:heart", family: spec}
        words = "run --nodes 4 --transport sim --rounds 1 --tolerance 0 --search no --optimum none".split()
        options = [f"--{key}={value}" for key, value in settings.items()]
        subprocess.run([P2POPT, *words, *options], capture_output=True, timeout=60)
    return opened.is_set()


os.mkfifo(PIPE)
threading.Thread(target=watch, daemon=True).start()
listed = subprocess.check_output([P2POPT, "list", "--json", "methods", "compressors", "aggregators", "problems"])
options = [
    (e["family"], e["name"], o["key"]) for e in json.loads(listed) for o in e["options"] if o["type"] == "text"
]
assert options
for family, name, key in options:
    assert not opens_file(family, f"{name}:{key}={PIPE}"), f"the option {key} of {name} opens a file"
assert opens_file("topology", f"file:{PIPE}"), "the pipe does not reveal a reader"
