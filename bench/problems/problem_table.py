"""The command line and the output of a benchmark that measures one row of a table for each problem."""

import argparse
import fnmatch


def run(benchmark, usage, problems, measure, formats, print_summary):
    """Call measure(name, seed) for the selected problems, and print rows for run-bench.sh or a Markdown table.

    `formats` has one format for each column, and print_summary(rows) is called below the Markdown table.
    """
    parser = argparse.ArgumentParser(usage=usage)
    parser.add_argument("patterns", nargs="*", default=["*"])
    parser.add_argument("--markdown", action="store_true")
    parser.add_argument("--seed", type=int, default=1)
    given = parser.parse_args()
    names = [name for name in problems if any(fnmatch.fnmatch(name, pattern) for pattern in given.patterns)]
    if not names:
        parser.error(f"no problem matches {' '.join(given.patterns)}: expected one of {', '.join(problems)}")
    rows = {name: measure(name, given.seed) for name in names}
    if given.markdown:
        print_markdown(rows, formats)
        print_summary(rows)
        return
    for name, row in rows.items():
        for unit, value in row.items():
            print(f"row\t{benchmark}\t{name}\tseed {given.seed}\t{value:.5g}\t{unit}")


def print_markdown(rows, formats):
    columns = list(next(iter(rows.values())))
    print("| problem |", " | ".join(columns), "|\n| --- |" + " --: |" * len(columns))
    for name, row in rows.items():
        print(f"| `{name}` |", " | ".join(map(format, row.values(), formats)), "|")
