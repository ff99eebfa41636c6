"""Renamed settings are still accepted under their former names."""

import pytest

import p2popt


@pytest.mark.parametrize(
    "former, name, first, second",
    [
        ("tolerate", "max_byzantine", 1, 2),
        ("patience", "straggler_timeout", "2s", "3s"),
        ("every", "round_duration", "2s", "3s"),
        ("part", "chunk_size", 64, 128),
        ("round_timeout_most", "max_round_timeout", "200s", "300s"),
    ],
)
def test_both_names_refer_to_one_setting(former, name, first, second):
    old, new = p2popt.Swarm(7, **{former: first}), p2popt.Swarm(7, **{name: first})
    changed = old.replace(**{name: second})
    assert old[name] == old[former] == new[name] != changed[name]
    assert changed.replace(**{former: first})[name] == old[name]
    assert old.with_defaults(**{name: second})[name] == old[name]
    assert new.with_defaults(**{former: second})[name] == old[name]
