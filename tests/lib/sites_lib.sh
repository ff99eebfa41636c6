# A ring of three node processes for tests of faults. Sourced after swarm_lib.sh. A typical test calls `describe`, starts
# each `site`, waits until they run `together`, injects its fault, and asserts that the swarm still `succeeds`.
# With FAULTS=long, faults have their real length, and timeouts their defaults.
# shellcheck shell=sh disable=SC2034,SC2154 # It shares variables with the script that sources it.

# scaled SHORT LONG: print LONG if FAULTS=long, and otherwise SHORT.
scaled() { if [ "${FAULTS-}" = long ]; then echo "$2"; else echo "$1"; fi; }

# describe FOLDER [OPTION]...: kill the sites of the last test, enter a new folder, and configure a swarm that runs
# until it is stopped.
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
        --checkpoint "saved-$rank" --checkpoint-every 100 --resume=auto --output results ${listen:+--listen "$listen"} \
        --allow-missing >"$rank.out" 2>"$rank.log" &
    track "$rank"
    sites="$sites $!"
}

# Print the end of the logs, and fail. Use it as `STEP || show_logs`.
show_logs() { grep -v '^round' ./*.log | tail -n 35; return 1; }
# logs RANK TEXT [SECONDS]: wait for a line.
logs() { wait_for "${3:-60}" grep -q -e "$2" "$1.log" || { echo "site $1 does not log: $2"; show_logs; }; }
# rounds_with_all RANK: count the site's progress reports in which no neighbour is missing.
rounds_with_all() { grep -c ' \([0-9]\) of \1 neighbours' "$1.log"; }
has_more() { [ "$(rounds_with_all "$1")" -gt "$2" ]; }
# together [REPORTS]: wait until each site has logged more than this many new reports with all its neighbours.
together() {
    set -- "${1:-1}" "$(rounds_with_all 0)" "$(rounds_with_all 1)" "$(rounds_with_all 2)"
    wait_for 120 has_more 0 $(($2 + $1)) || show_logs || return 1
    wait_for 60 has_more 1 $(($3 + $1)) || show_logs || return 1
    wait_for 60 has_more 2 $(($4 + $1)) || show_logs
}

# entries FILE.npy: print the solution, which is the 8 doubles at the end of the file.
entries() { tail -c 64 "$1" | od -An -v -w8 -tf8; }
# The sites run 600 rounds together (30 reports, 20 rounds apart) and stop on request. Each entry of their solutions is
# then within 1e-5 of that of a simulated run without faults.
succeeds() {
    together 30 && "$P2POPT" stop control-0 >/dev/null || return 1
    "$P2POPT" run --nodes 3 --topology ring --method cold --problem quadratic:dim=8 --rounds 1000 --tolerance 0 --transport sim --quiet \
        --output ideal --force >ideal.out && entries ideal/solution.npy >optimum || return 1
    for rank in 0 1 2; do
        ends "$(pid_of "$rank")" 60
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
        ip netns add "$space-$host" || return 1
        connect_to_router $host || return 1
        set_address $host 2 || return 1
    done
}
connect_to_router() {
    ip link add eth netns "$space-$1" type veth peer name "to$1" netns "$space-r" || return 1
    ip -n "$space-r" addr add "10.9.$1.1/24" dev "to$1" || return 1
    ip -n "$space-r" link set "to$1" up || return 1
    ip -n "$space-$1" link set eth up
}
# set_address HOST NUMBER: replace its address by 10.9.HOST.NUMBER.
set_address() {
    ip -n "$space-$1" addr flush dev eth || return 1
    ip -n "$space-$1" addr add "10.9.$1.$2/24" dev eth || return 1
    ip -n "$space-$1" route replace default via "10.9.$1.1"
}
hosts="--host 10.9.0.2 --host 10.9.1.2 --host 10.9.2.2"
site_on_host() { site "$1" ip netns exec "$space-$1"; }
# cut_off HOST add|del: the router silently drops all packets to the host and from it.
cut_off() { ip -n "$space-r" rule "$2" to "10.9.$1.0/24" blackhole && ip -n "$space-r" rule "$2" iif "to$1" blackhole; }
# check_as_root TITLE COMMAND...: run a test in a fresh network, or skip it if namespaces are unavailable.
check_as_root() { if make_network 2>/dev/null; then check "$@"; else skip "$1" "needs network namespaces"; fi; }
