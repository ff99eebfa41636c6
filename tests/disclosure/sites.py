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
ACCEPT = ["--accept-findings"]
NEEDS_ACCEPT = "--accept-findings agrees to this, but --yes does not"


def make_sites(change=lambda table: None):
    for seed, site in enumerate("abc", 1):
        table = patients(seed)
        del table["day"]
        if site == "b":
            change(table)
        os.mkdir(site)
        write_table(f"{site}/t.csv", table)


def start(site, arguments, typed=None, **environment):
    """typed: the answers of an operator, who then has a terminal."""
    terminal = [sys.executable, os.environ["SRCDIR"] + "/tests/in_terminal.py", "200"] if typed else []
    Path(f"{site}/typed").write_text(typed or "")
    with open(f"{site}/log", "w") as log, open(f"{site}/typed") as keyboard:
        return subprocess.Popen(
            [
                *terminal,
                TOOL,
                *arguments,
                "--name",
                site,
                *([] if typed else ["--yes"]),
                "--force",
                "--host",
                f"127.253.{os.getpid() % 256}.1",
            ],
            cwd=site,
            env={**os.environ, "XDG_STATE_HOME": os.path.abspath(f"state-{site}"), **environment},
            stdin=keyboard,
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


def finds(findings, *arguments, **options):
    """Site b lists all findings at once, and --yes does not accept them."""
    refuses(NEEDS_ACCEPT, *arguments, **options)
    log = Path("b/log").read_text()
    assert all(finding in log and finding not in Path("a/log").read_text() for finding in findings), log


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
        source = os.environ["SRCDIR"] + "/tests/disclosure/keep_sums.c"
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


def test_a_study_holds_no_rows_out():
    make_sites()
    a = start("a", ["invite", "--nodes", "3", *study(""), "--shard", "own:validation=20%", *CONSENT])
    assert a.communicate(timeout=100)[0] == "" and a.returncode == 2
    assert "--shard has no effect in a study" in Path("a/log").read_text()


def test_rows_are_not_held_out_without_the_consent():
    make_sites()
    refuses("secure aggregation is off.*--yes does not", [*SHORT, "--shard", "own:validation=20%"], others=CONSENT)


def test_a_few_rows_are_not_held_out_even_with_the_consent():
    make_sites()
    holding_out = [*SHORT, "--shard", "own:validation=20%"]
    Path("b/t.csv").write_text("".join(Path("b/t.csv").read_text().splitlines(True)[:41]))
    refuses("a part of the data set is below", holding_out, CONSENT, others=CONSENT)


def test_one_missing_number_is_not_imputed_without_the_consent():
    make_sites(lambda table: table["pressure"].put(17, 203))
    imputing = ["csv:missing=mean,na=203:t.csv", "--label", "ill"]
    refuses("secure aggregation is off.*--yes does not", imputing, others=CONSENT)
    assert runs(SHORT, table="csv:na=203:t.csv")["left_out"] == 1


def test_a_model_to_start_from_needs_the_consent():
    make_sites()
    subprocess.run([TOOL, "solve", *SHORT, "--output", "old"], cwd="a", check=True, capture_output=True)
    refuses("secure aggregation is off.*--yes does not", [*SHORT, "--start", "old/model.json"], others=CONSENT)


def test_exact_sums_need_the_consent():
    make_sites()
    refuses(
        "asks for exact sums, so .* may be able to reconstruct its records.*--yes does not",
        study("sums: exact"),
        others=CONSENT,
    )


# ---- the rows of a site


def plan(columns, model, **keys):
    columns = {"ill": {"codes": [0, 1]}, **columns}
    Path("a/study.yaml").write_text(json.dumps({"columns": columns, "models": {"main": model}, **keys}))
    return ["t.csv", "--study", "study.yaml"]


def add_column(name, values_of_rank):
    for rank, site in enumerate("abc"):
        table = np.genfromtxt(f"{site}/t.csv", delimiter=",", names=True)
        write_table(f"{site}/t.csv", {**{key: table[key] for key in table.dtype.names}, name: values_of_rank(rank)})


def test_a_site_lists_all_findings_and_its_operator_can_accept_them():
    make_sites(lambda table: (table["glucose"].put(7, 999), table["age"].put(30, 9999)))
    finds(['row 8 stands out with "glucose" of main', 'row 31 stands out with "age" of main'], SHORT, CONSENT)
    assert runs(SHORT, ACCEPT)["sums"] == "noisy"


def test_a_ticket_outlasts_the_findings():
    make_sites(lambda table: table["glucose"].put(7, 999))
    a = start("a", ["invite", "--nodes", "3", *SHORT])
    tickets = [a.stdout.readline().strip() for _ in "bc"]
    running = [a, start("c", ["join", tickets[1], "t.csv"])]
    try:
        running.append(start("b", ["join", tickets[0], "t.csv"]))
        assert running[-1].wait(100) == 2
        running[-1] = start("b", ["join", tickets[0], "t.csv", *ACCEPT])
        assert [process.wait(100) for process in running] == [0, 0, 0]
    finally:
        for process in running:
            process.kill()
            process.wait()


def test_an_operator_accepts_the_findings_in_the_dialogue():
    make_sites(lambda table: table["glucose"].put(7, 999))
    a = start("a", ["invite", "--nodes", "3", *SHORT])
    tickets = [a.stdout.readline().strip() for _ in "bc"]
    running = [a, start("c", ["join", tickets[1], "t.csv"])]
    try:
        for answer, status in ("n\n", 1), ("y\ny\n", 0):
            assert not record()
            running.append(start("b", ["join", tickets[0], "t.csv"], answer, PROMPT="[y/n]"))
            assert running[-1].wait(100) == status, Path("b/log").read_text()
            before, question, _ = Path("b/log").read_text().partition("Accept the disclosure risks and take part?")
            assert question and "row 8 stands out" in before
        assert a.wait(100) == 0 and record()
    finally:
        for process in running:
            process.kill()
            process.wait()


def test_accepted_findings_are_no_consent_to_exact_sums_or_to_a_run_without_masks():
    make_sites()
    refuses("asks for exact sums.*--allow-unmasked agrees", study("sums: exact"), ACCEPT, others=CONSENT)
    imputing = ["csv:missing=mean:t.csv", "--label", "ill"]
    refuses("secure aggregation is off.*--allow-unmasked agrees", imputing, ACCEPT, others=CONSENT)


def test_a_rare_value_is_a_level_also_in_a_column_of_numbers():
    make_sites(lambda table: table.update(glucose=np.arange(220) < 2))
    finds(['"glucose" differs from 0 in 2 rows (rows 1, 2)'], SHORT)


def test_a_rare_outcome_is_a_finding_or_breaks_a_given_limit():
    make_sites(lambda table: table.update(ill=np.isin(np.arange(220), (17, 90))))
    finds(['"ill=1" has 2 rows (rows 18, 91)'], study(""))
    refuses('"ill=1" has 2 rows.*at least 10', study(""), ["--limits", "level-rows=10", *ACCEPT])


def test_a_site_of_three_rows_without_events_can_take_part():
    make_sites(lambda table: table.update({name: values[:3] for name, values in table.items()}, ill=np.zeros(3)))
    settings = plan({"age": {}}, "logistic(ill) ~ age + site", table1="site")
    finds(["has 3 complete rows"], settings)
    found = runs(settings, ACCEPT)
    assert (
        '"site=b" is infinite' in found["models"][0]["statistics"]["caveats"][0]
        and "1 to 4" in found["table1_caveat"]
    )


def test_close_points_of_a_date_are_a_finding():
    make_sites()
    add_column("day", lambda rank: 19000 + 3 * (220 * rank + np.random.default_rng(rank).permutation(220)))
    knots = [19893.1, 19896.55, 19900, 19903.45, 19906.9]
    finds(
        ['"day" has only 2 rows between the points 19896.55 and 19900'],
        plan({"day": {"knots": knots}}, "logistic(ill) ~ spline(day)"),
    )
    waves = {f"w{s}": {"of": "day", "cuts": [19719 + 6 * s, 19839 + 6 * s, 19959 + 6 * s]} for s in range(20)}
    finds(
        ['"day" has only 2 rows between the points 19719 and 19725'],
        plan({"age": {}, **waves}, "logistic(ill) ~ age", table1="ill"),
    )
    ends = {"formula": "logistic(ill) ~ age", "where": {"day": [0, 19909]}}
    columns = {"age": {}, "day": {}, "late": {"of": "day", "cuts": [19900]}}
    finds(['"day" has only 3 rows between the points 19900 and 19909'], plan(columns, ends))


def test_no_operator_can_accept_an_identifier():
    make_sites()
    add_column("patient", lambda rank: 220 * rank + np.arange(220) if rank == 1 else np.arange(220) % 2)
    for columns, keys in (
        ({"wave": {"of": "patient", "cuts": [300]}}, {"table1": "ill"}),
        ({"patient": {}}, {"cohort": {"patient": [0, 400]}}),
        ({"patient": {"codes": "any"}}, {}),
    ):
        refuses('"patient" identifies people', plan({"age": {}, **columns}, "logistic(ill) ~ age", **keys), ACCEPT)


def test_a_text_identifier_is_refused_if_each_person_has_several_rows():
    make_sites()
    for site, codes in zip("abc", (2, 20, 2)):
        path = Path(f"{site}/t.csv")
        header, *rows = path.read_text().splitlines()
        rows = [f"{row},P{j % codes},W{j % codes}\n" for j, row in enumerate(rows)]
        path.write_text(f"{header},patient_id,ward\n" + "".join(rows))
    model = "logistic(ill) ~ age"
    refuses('"patient_id" identifies people', plan({"age": {}, "patient_id": {"codes": "any"}}, model), ACCEPT)
    runs(plan({"age": {}, "ward": {"codes": "any"}}, model))


def test_the_consent_says_when_the_sums_of_one_site_can_be_read():
    make_sites()
    for model, by, count in ("logistic(ill) ~ age", "all", 0), ("logistic(ill) ~ age + site", "site", 1):
        runs(plan({"age": {}}, model, table1=by))
        readable = Path("b/log").read_text().split("Secure aggregation masks these numbers")[0]
        assert readable.count("Table 1 of this site alone") == readable.count("alone in the model main") == count


def test_sites_may_have_very_different_effects():
    make_sites()
    for rank, site in enumerate("abc"):
        random = np.random.default_rng(rank)
        x = random.normal(size=1000)
        write_table(
            f"{site}/t.csv", {"x": x, "ill": random.random(1000) < 1 / (1 + (1 if site == "b" else 3.7) ** -x)}
        )
    assert 0.6 < runs(SHORT)["models"][0]["statistics"]["terms"][1]["estimate"] < 1


def test_an_operator_can_accept_a_row_that_dominates_a_robust_variance():
    make_sites()
    for rank, site in enumerate("abc"):
        x, y = np.random.default_rng(rank).normal(size=(2, 5000))
        if site == "b":
            x[9] = y[9] = 20
        write_table(f"{site}/t.csv", {"x": x, "y": y, "ill": np.arange(5000) % 2})
    settings = plan({"x": {}, "y": {}}, {"formula": "linear(y) ~ x", "errors": "robust"})
    status, log = run(settings)
    assert status == 1 and 'row 10 stands out with "x" in the robust errors' in log, log
    runs(settings, ACCEPT)


def test_a_site_warns_of_other_units():
    make_sites(lambda table: table.update(glucose=table["glucose"] * 18))
    models = "logistic(ill) ~ log(glucose)", "cox(age, ill) ~ glucose", "linear(glucose) ~ age"
    for model, keys in [(FULL, {}), ("logistic(ill) ~ age", {"table1": "all"}), *((model, {}) for model in models)]:
        runs(plan({"age": {}, "pressure": {}, "glucose": {}}, model, **keys))
        assert re.findall(r'column "(.*)" is about .. times larger', Path("b/log").read_text()) == ["glucose"], model
        assert "times larger" not in Path("c/log").read_text()


def test_the_operator_can_raise_the_limits():
    make_sites()
    refuses("220 complete rows.*at least 221", SHORT, ["--limits", "rows=221"])
    refuses('"ill=.* rows.*: expected none, or at least 200', study("table1: all"), ["--limits", "level-rows=200"])


# ---- the record


def test_a_second_study_meets_the_record_in_each_folder():
    make_sites(lambda table: table["pressure"].put(40, 203))
    runs(SHORT)
    second = ["csv:na=203:t.csv", "--label", "ill"]
    finds(["row 41 stands out if this study is combined"], second, ["--output", "second", *CONSENT], table=second[0])
    header, *rows = Path("b/t.csv").read_text().splitlines(True)
    Path("b/copy.csv").write_text(header + "".join(reversed(rows)))
    finds(["row 180 stands out if this study is combined"], second, table="csv:na=203:copy.csv")
    runs(second, ACCEPT, table=second[0])


def test_a_changed_table_needs_the_consent_once():
    make_sites()
    runs(SHORT)
    header, _, *rows = Path("b/t.csv").read_text().splitlines(True)
    Path("b/shorter.csv").write_text(header + "".join(rows))
    refuses("the data set has changed since an earlier study.*--yes does not", SHORT, table="shorter.csv")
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
