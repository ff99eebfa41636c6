# A cluster of the machines n1, n2 and n3, and the machine head, on which the script continues. Source this file first.
# Before that, set $needs to the programs without which the suite is skipped.
# The script starts again in its own namespaces. All its processes, mounts and networks therefore end with it.
# shellcheck shell=sh disable=SC2154 # It shares variables with the script that sources it.
isolate="unshare --net --uts --mount --pid --fork --mount-proc --kill-child"
if [ -z "${P2POPT_TEST_CLUSTER-}" ]; then
    for program in $needs ip; do
        PATH=$PATH:/usr/sbin command -v "$program" >/dev/null || { echo "1..0 # SKIP no $program" && exit 0; }
    done
    if [ "$(id -u)" != 0 ] || ! $isolate sh -c 'ip link add lan type bridge && ip link add type veth' 2>/dev/null; then
        echo "1..0 # SKIP needs root, and namespaces with bridges"
        exit 0
    fi
    P2POPT_TEST_CLUSTER=yes PATH=$PATH:/usr/sbin exec $isolate sh "$0"
fi
. "$SRCDIR/tests/lib/swarm_lib.sh"
. "$SRCDIR/tests/launch/launch_lib.sh"
# Clusters often have a proxy for the internet, which ranks must ignore.
export https_proxy=http://198.51.100.1:9 no_proxy='' NO_PROXY=''

# The head has the bridge "lan". Its private /run keeps the names of the network namespaces from other tests.
make_head() {
    hostname head || return 1
    mount -t tmpfs tmpfs /run || return 1
    ip link set lo up || return 1
    ip link add lan type bridge || return 1
    ip addr add 198.51.100.1/24 dev lan || return 1
    ip link set lan up
}

# add_machine NUMBER: connect a new machine to the bridge.
add_machine() {
    ip netns add "n$1" || return 1
    ip link add "to$1" type veth peer name eth netns "n$1" || return 1
    ip link set "to$1" master lan up || return 1
    ip -n "n$1" addr add "198.51.100.1$1/24" dev eth || return 1
    ip -n "n$1" link set eth up || return 1
    ip -n "n$1" link set lo up
}

make_cluster() {
    make_head || return 1
    printf '127.0.0.1 localhost\n198.51.100.1 head\n' >"$work/hosts"
    for i in 1 2 3; do
        add_machine $i || return 1
        echo "198.51.100.1$i n$i" >>"$work/hosts"
    done
    # As in Debian, a machine maps its own name to a loopback address.
    for i in 1 2 3; do sed "s/.* n$i\$/127.0.1.1 n$i/" "$work/hosts" >"$work/hosts.n$i"; done
    mount --bind "$work/hosts" /etc/hosts
}
make_cluster || exit 99

# on MACHINE COMMAND...: run it there.
on() {
    nsenter --net="/run/netns/$1" unshare --uts --mount \
        sh -c 'hostname "$1" && mount --bind "$0" /etc/hosts && shift && exec "$@"' "$work/hosts.$1" "$@"
}
