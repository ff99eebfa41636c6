# Sites as processes. Sourced after swarm_lib.sh. Each test has its own folder and swarm.
# With FAULTS=long, faults have their real length, and timeouts their defaults.
# shellcheck shell=sh disable=SC2034,SC2154 # It shares variables with the script that sources it.

# scaled SHORT LONG: print one of them.
scaled() { if [ "${FAULTS-}" = long ]; then echo "$2"; else echo "$1"; fi; }

# describe FOLDER [OPTION]...: end the sites of the last test, and make a swarm of three.
describe() {
    [ -z "$sites" ] || { kill -9 $sites; wait $sites; } 2>/dev/null
    sites='' started=''
    mkdir "$work/$1" && cd "$work/$1" && shift || return 1
    "$P2POPT" init --nodes 3 --output . --topology ring --method cold --problem quadratic:dim=8 --rounds 4000000000 --tolerance 0 \
        --report-every 20 --round-timeout "$(scaled 2 10)" "$@" >hints
}
use_local_sockets() { sed -i 's|tcp://127.0.0.1:|ipc://|' swarm.yaml; }

# site RANK [COMMAND]...: start a node, through the command if there is one. $pidRANK is its process. It logs each report.
site() {
    rank=$1
    shift
    : >"$rank.log"
    P2POPT_PROGRESS=0 "$@" "$P2POPT" node --swarm swarm.yaml --rank "$rank" --key "node-$rank.cert" --control "control-$rank" \
        --checkpoint "saved-$rank" --checkpoint-every 100 --resume-if-any --output results ${listen:+--listen "$listen"} \
        --allow-missing >"$rank.out" 2>"$rank.log" &
    eval "pid$rank=$!"
    sites="$sites $!" started="$started $!"
}

show_logs() { grep -v '^round' ./*.log | tail -n 35; return 1; }
# logs RANK TEXT [SECONDS]: wait for a line.
logs() { wait_for "${3:-60}" grep -q -e "$2" "$1.log" || { echo "site $1 does not log: $2"; show_logs; }; }
rounds_with_all() { grep -c ' \([0-9]\) of \1 neighbours' "$1.log"; }
has_more() { [ "$(rounds_with_all "$1")" -gt "$2" ]; }
# together [REPORTS]: wait until each site has made further rounds with all its neighbours.
together() {
    set -- "${1:-1}" "$(rounds_with_all 0)" "$(rounds_with_all 1)" "$(rounds_with_all 2)"
    { wait_for 120 has_more 0 $(($2 + $1)) && wait_for 60 has_more 1 $(($3 + $1)) && wait_for 60 has_more 2 $(($4 + $1)); } ||
        show_logs
}

entries() { tail -c 64 "$1" | od -An -v -w8 -tf8; }
# The sites make 600 rounds together, stop on request, and have the result of a run without faults.
succeeds() {
    together 30 && "$P2POPT" stop control-0 >/dev/null || return 1
    "$P2POPT" run --nodes 3 --topology ring --method cold --problem quadratic:dim=8 --rounds 1000 --tolerance 0 --transport sim --quiet \
        --output ideal --force >ideal.out && entries ideal/solution.npy >optimum || return 1
    for rank in 0 1 2; do
        eval "ends \$pid$rank 60"
        is "$status" 0 "status of site $rank" || show_logs || return 1
        entries results/node-$rank.npy | paste - optimum | awk 'NF != 2 || ($1 - $2) ^ 2 > 1e-10 { print; exit 1 }' || return 1
    done
    sites='' started=''
}

# ---- network namespaces: hosts 0, 1 and 2 with the addresses 10.9.RANK.2, around the router r

space=p2popt-$$
remove_network() { for host in r 0 1 2; do ip netns del "$space-$host" 2>/dev/null; done; }
trap 'finish; remove_network' EXIT
make_network() {
    remove_network
    ip netns add "$space-r" && ip netns exec "$space-r" sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward' || return 1
    for host in 0 1 2; do
        ip netns add "$space-$host" &&
            ip link add eth netns "$space-$host" type veth peer name "to$host" netns "$space-r" &&
            ip -n "$space-r" addr add "10.9.$host.1/24" dev "to$host" && ip -n "$space-r" link set "to$host" up &&
            ip -n "$space-$host" link set eth up && set_address $host 2 || return 1
    done
}
set_address() {
    ip -n "$space-$1" addr flush dev eth && ip -n "$space-$1" addr add "10.9.$1.$2/24" dev eth &&
        ip -n "$space-$1" route replace default via "10.9.$1.1"
}
hosts="--host 10.9.0.2 --host 10.9.1.2 --host 10.9.2.2"
site_on_host() { site "$1" ip netns exec "$space-$1"; }
# cut_off HOST add|del: the router silently drops all packets to the host and from it.
cut_off() { ip -n "$space-r" rule "$2" to "10.9.$1.0/24" blackhole && ip -n "$space-r" rule "$2" iif "to$1" blackhole; }
# check_as_root TITLE COMMAND...
check_as_root() { if make_network 2>/dev/null; then check "$@"; else skip "$1" "needs network namespaces"; fi; }
