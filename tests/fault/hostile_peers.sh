#!/bin/sh
# Attacks on real node processes, by a peer that speaks CurveZMQ itself. See doc/SECURITY.md.
. "$SRCDIR/tests/lib/swarm_lib.sh"

if [ "$PYTHON" = : ] || ! "$PYTHON" -c 'import zmq' 2>/dev/null || [ "$(uname)" != Linux ]; then
    echo "1..0 # SKIP needs Linux, and Python with pyzmq"
    exit 0
fi

attack() { "$PYTHON" -B "$SRCDIR/tests/fault/hostile_peers.py" "$1"; }
check "a transient key of zero does not abort a node" attack zero_key_at_node
check "nor a status query" attack zero_key_at_status
check "a removed key is not dialled again" attack removed_key
check "a new key inherits no offence of the old one" attack replaced_key
check "a quarantined key is refused, and its messages are not parsed" attack quarantined_member
check "a member that is not a neighbour has a rate limit" attack member_that_is_no_neighbour
check "a node of another release gets a refusal and a hello that it can read" attack other_release
check "a member at a relay cannot get another one blamed" attack member_at_relay
check "the limits apply to an inherited socket with another port" attack inherited_socket
check "an abstract socket limits its connections, and the node names the missing limits" attack abstract_socket
check "a node talks to a ROUTER of pyzmq" attack pyzmq
plan
