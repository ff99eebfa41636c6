# A cluster of the machines n1, n2 and n3, and the machine head, on which the script continues. Source this file first.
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

make_cluster() {
    hostname head && mount -t tmpfs tmpfs /run && ip link set lo up && ip link add lan type bridge &&
        ip addr add 198.51.100.1/24 dev lan && ip link set lan up || return 1
    printf '127.0.0.1 localhost\n198.51.100.1 head\n' >"$work/hosts"
    for i in 1 2 3; do
        ip netns add n$i && ip link add to$i type veth peer name eth netns n$i && ip link set to$i master lan up &&
            ip -n n$i addr add 198.51.100.1$i/24 dev eth && ip -n n$i link set eth up && ip -n n$i link set lo up || return 1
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
