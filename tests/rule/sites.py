"""The rule, the record and the consent at three real sites, which meet with tickets. It prints TAP.

Site a invites. Site b is the victim.
"""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import traceback
from pathlib import Path

import numpy as np

from attacks import FULL, alone_in_a_pair, patients
from victim import Victim, unpack, write_table

TOOL = os.environ["P2POPT"]
SHORT = ["t.csv", "--label", "ill"]
CONSENT = ["--allow-unmasked"]


def make_sites(change=lambda table: None):
    for seed, site in enumerate("abc", 1):
        table = patients(seed)
        del table["id"]
        if site == "b":
            change(table)
        os.mkdir(site)
        write_table(f"{site}/t.csv", table)


def start(site, arguments, **environment):
    with open(f"{site}/log", "w") as log:
        return subprocess.Popen(
            [TOOL, *arguments, "--name", site, "--yes", "--force", "--host", f"127.253.{os.getpid() % 256}.1"],
            cwd=site,
            env={**os.environ, "XDG_STATE_HOME": os.path.abspath(f"state-{site}"), **environment},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE if site == "a" else log,
            stderr=log,
            text=True,
        )


def run(settings, victim=(), table="t.csv", others=(), **environment):
    """Returns the exit status and the log of site b. If b ends before the run begins, the other sites are stopped."""
    shutil.rmtree("a/t-model", ignore_errors=True)
    a = start("a", ["invite", "--nodes", "3", *settings, *others], **environment)
    tickets = [a.stdout.readline().strip() for _ in "bc"]
    assert all(tickets), Path("a/log").read_text()
    b, c = start("b", ["join", tickets[0], table, *victim]), start("c", ["join", tickets[1], "t.csv", *others])
    try:
        if b.wait(100) == 0:
            a.communicate(timeout=100)
            assert (a.returncode, c.wait(100)) == (0, 0)
    finally:
        for process in a, b, c:
            process.kill()
            process.wait()
    return b.returncode, Path("b/log").read_text()


def runs(*arguments, **options):
    status, log = run(*arguments, **options)
    assert status == 0, log
    return json.loads(Path("a/t-model/study.json").read_text())


def refuses(reason, *arguments, **options):
    """The reason stays at site b, and nothing enters its record."""
    before = record()
    status, log = run(*arguments, **options)
    assert status != 0 and re.search(reason, log.splitlines()[-1]), log
    assert not re.search(r"row \d+ stands", Path("a/log").read_text()) and record() == before


def record():
    return "".join(path.read_text() for path in sorted(Path("state-b").glob("p2popt/records/*/record")))


def study(text):
    columns = "columns: {age: {}, pressure: {}, glucose: {}, ill: {codes: [0, 1]}}"
    Path("a/study.yaml").write_text(f"{columns}\nmodels: {{main: '{FULL}'}}\n{text}\n")
    return ["t.csv", "--study", "study.yaml"]


# ---- a member that records


class RecordedVictim(Victim):
    """The other sites have only the reference levels, so the sums of all other levels are shares of the victim."""

    def admit(self, *study):
        """The records of all sites get a fixed secret, so that the test does not depend on chance."""
        others = [{**patients(seed), "a": np.zeros(220), "b": np.zeros(220)} for seed in (2, 3)]
        for site, table in zip("bac", [self.table, *others]):
            helper = Victim(table, 1, self.exact).admit(*study)
            shutil.copytree(helper.folder.name, site)
            helper.close()
            os.renames(f"{site}/p2popt", f"state-{site}/p2popt")
            (path,) = Path(f"state-{site}").glob("p2popt/records/*/record")
            path.write_text(re.sub("secret .*", "secret " + 64 * site, path.read_text()))
        return self

    def fit(self, model, terms):
        consent = CONSENT * self.exact
        source = os.environ["SRCDIR"] + "/tests/rule/keep_sums.c"
        subprocess.run(
            [*os.environ.get("CC", "cc").split(), "-shared", "-fPIC", "-o", "keep.so", source, "-ldl"], check=True
        )
        recorder = {"LD_PRELOAD": os.path.abspath("keep.so"), "SUMS": os.path.abspath("sums")}
        runs(["t.csv", "--study", "study.yaml"], consent, others=consent, **recorder)
        return self.replay(terms)

    def replay(self, terms):
        events = sum(table["ill"].sum() for table in (self.table, patients(2), patients(3)))
        words, rounds = np.fromfile("sums", np.uint64), []
        x = np.r_[np.log(events / (660 - events)), np.zeros(terms - 1)]
        while len(words) > 0:
            numbers, words = np.split(words[1:], [int(words[0]) // 8])
            if len(numbers) == 1 + terms + terms * (terms + 1) // 2:
                _, g, H = unpack(numbers.view(float), terms)
                rounds.append((x, g, H))
                x = x - np.linalg.solve(H, g)
        assert len(rounds) > 3
        return rounds


def rows_read_by_a_recorder(exact):
    victims = []
    try:
        return alone_in_a_pair(lambda table: victims.append(RecordedVictim(table, 1, exact)) or victims[0], 1)
    finally:
        victims[0].close()


def test_a_recorder_reads_no_row_that_is_alone_in_a_pair_of_levels():
    assert rows_read_by_a_recorder(exact=False) == (0, 7)


def test_it_reads_these_rows_from_exact_sums():
    assert rows_read_by_a_recorder(exact=True) == (7, 7)


# ---- settings of the inviter


def test_no_rows_are_held_out():
    make_sites()
    a = start("a", ["invite", "--nodes", "3", *SHORT, "--shard", "own:validation=1.5%"])
    assert a.communicate()[0] == "" and a.returncode == 2 and '"validation"' in Path("a/log").read_text()


def test_one_missing_number_is_not_imputed_without_the_consent():
    make_sites(lambda table: table["pressure"].put(17, 203))
    imputing = ["csv:missing=mean,na=203:t.csv", "--label", "ill"]
    refuses("no study and has no masks.*--yes does not", imputing, others=CONSENT)
    assert runs(["csv:na=203:t.csv", "--label", "ill"])["left_out"] == 1


def test_a_model_to_start_from_needs_the_consent():
    make_sites()
    subprocess.run([TOOL, "solve", *SHORT, "--output", "old"], cwd="a", check=True, capture_output=True)
    refuses("no study and has no masks.*--yes does not", [*SHORT, "--start", "old/model.json"], others=CONSENT)


def test_exact_sums_need_the_consent():
    make_sites()
    refuses("asks for exact sums, so .* may compute its rows.*--yes does not", study("sums: exact"), others=CONSENT)


# ---- the rows of a site


def test_a_refusal_names_the_row_the_term_and_the_remedy():
    make_sites(lambda table: table["glucose"].put(7, 999))
    refuses('row 8 stands out with "glucose" of main.*ask for a study without this term', SHORT, CONSENT)
    runs(study("sums: exact"), CONSENT, others=CONSENT)


def test_a_rare_value_is_a_level_also_in_a_column_of_numbers():
    make_sites(lambda table: table.update(glucose=np.arange(220) < 2))
    refuses('"glucose" differs from 0 in 2 rows', SHORT)


def test_the_operator_can_raise_the_limits():
    make_sites()
    refuses("220 complete rows.*at least 221", SHORT, ["--limits", "rows=221"])
    refuses('"ill=.* rows: expected none, or at least 200', study("table1: all"), ["--limits", "level-rows=200"])


# ---- the record


def test_a_second_study_meets_the_record_in_each_folder():
    make_sites(lambda table: table["pressure"].put(40, 203))
    runs(SHORT)
    second = ["csv:na=203:t.csv", "--label", "ill"]
    refuses("row 41 stands out if this study is combined", second, ["--output", "second", *CONSENT])
    header, *rows = Path("b/t.csv").read_text().splitlines(True)
    Path("b/copy.csv").write_text(header + "".join(reversed(rows)))
    refuses("row 180 stands out if this study is combined", second, table="copy.csv")


def test_a_changed_table_needs_the_consent_once():
    make_sites()
    runs(SHORT)
    header, _, *rows = Path("b/t.csv").read_text().splitlines(True)
    Path("b/shorter.csv").write_text(header + "".join(rows))
    refuses("the table has changed since an earlier study.*--yes does not", SHORT, table="shorter.csv")
    runs(SHORT, CONSENT, table="shorter.csv")
    runs(SHORT, table="shorter.csv")


def test_the_operator_grants_sums_and_a_repeated_question_is_free():
    make_sites()
    status, log = run(study("table1: all"), ["--limits", "sums=3"])
    assert status == 1 and "its limit is 3" in log and "--limits sums=103" in log and record().count("\nsum ") == 3
    first = runs(study("table1: all"), ["--limits", "sums=103"])
    sums = record().count("\nsum ")
    assert runs(study("table1: all # again"), ["--limits", f"sums={sums}"]) == first
    for site in "abc":
        shutil.rmtree(f"state-{site}")
    fresh = runs(study("table1: all"))
    assert fresh["models"] != first["models"] and fresh["table1"] != first["table1"]


def main(pattern):
    tests = [test for name, test in globals().items() if name.startswith("test_") and pattern in name]
    for number, test in enumerate(tests, 1):
        title = f"{number} - {test.__name__[5:].replace('_', ' ')}"
        with tempfile.TemporaryDirectory() as folder:
            os.chdir(folder)
            try:
                test()
                print("ok", title, flush=True)
            except Exception:
                print("not ok", title + "\n# " + traceback.format_exc().replace("\n", "\n# "), flush=True)
    print(f"1..{len(tests)}")


if __name__ == "__main__":
    main(sys.argv[1] if len(sys.argv) > 1 else "")
