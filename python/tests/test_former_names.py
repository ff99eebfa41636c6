"""A former name is an error that gives the new one."""

import pytest

import p2popt


@pytest.mark.parametrize(
    "former, name", [("tolerate", "max.byzantine"), ("seats", "max.nodes"), ("own_entries", "allow.unprotected")]
)
def test_a_former_setting_is_refused(former, name):
    with pytest.raises(p2popt.InvalidArgument, match=f"replaced by {name}"):
        p2popt.Swarm(7, **{former: 1})
