# A small internet in network namespaces. Sourced after swarm_lib.sh and sites_lib.sh.
#
# The host "public" is 198.51.100.1. The sites 0, 1 and 3 have the same private address, each behind its own NAT. The
# router of site 2 forwards nothing. It has an HTTP proxy that allows only port 443, and a SOCKS5 proxy.
# shellcheck shell=sh disable=SC2034,SC2154 # It shares variables with the script that sources it.
relay=198.51.100.1:443
http_gate=http://192.168.1.1:3128
socks_gate=socks5://site:secret@192.168.1.1:1080

inside() { where=$1 && shift && ip netns exec "$space-$where" "$@"; }
# serve PLACE COMMAND...: start a server. $server is its process.
serve() {
    where=$1
    shift
    ip netns exec "$space-$where" "$@" >>"$work/servers.log" 2>&1 &
    server=$!
}
listens() { inside "$1" ss -Hltn "sport = $2" | grep -q .; }

places="net public r0 r1 r2 r3 0 1 2 3"
# The servers outlive single tests, and end with their namespaces.
remove_network() {
    for place in $places; do
        kill -9 $(ip netns pids "$space-$place")
        ip netns del "$space-$place"
    done 2>/dev/null
}

# plug PLACE NUMBER: connect it to the switch.
plug() {
    ip -n "$space-net" link add "to$1" type veth peer name wan netns "$space-$1" &&
        ip -n "$space-net" link set "to$1" master switch up &&
        ip -n "$space-$1" addr add "198.51.100.$2/24" dev wan && ip -n "$space-$1" link set wan up
}

add_site() {
    plug "r$1" "1$1" && ip -n "$space-r$1" link add lan type veth peer name eth netns "$space-$1" &&
        ip -n "$space-r$1" addr add 192.168.1.1/24 dev lan && ip -n "$space-r$1" link set lan up &&
        ip -n "$space-$1" addr add 192.168.1.5/24 dev eth && ip -n "$space-$1" link set eth up &&
        ip -n "$space-$1" route add default via 192.168.1.1 &&
        inside "r$1" sh -c "echo $(($1 != 2)) >/proc/sys/net/ipv4/ip_forward" &&
        inside "r$1" nft 'table ip site {
            chain out { type nat hook postrouting priority 100; oifname wan masquerade; }
            chain inbound { type filter hook forward priority 0; iifname wan ct state new drop; }; }'
}

start_relay() {
    serve public twist3 transitrelay --port=tcp:443 && relay_process=$server && wait_for 60 listens public 443
}
stop_relay() { kill -9 "$relay_process" && ends "$relay_process" 60; }

make_internet() {
    for program in nft twist3 tinyproxy microsocks tcpdump; do command -v $program >/dev/null || return 1; done
    for place in $places; do ip netns add "$space-$place" && ip -n "$space-$place" link set lo up || return 1; done
    ip -n "$space-net" link add switch type bridge && ip -n "$space-net" link set switch up && plug public 1 &&
        add_site 0 && add_site 1 && add_site 2 && add_site 3
}

start_proxies() {
    printf 'Port 3128\nListen 192.168.1.1\nConnectPort 443\n' >"$work/tinyproxy.conf"
    serve r2 tinyproxy -d -c "$work/tinyproxy.conf" && serve r2 microsocks -i 192.168.1.1 -p 1080 -u site -P secret &&
        wait_for 60 listens r2 3128 && wait_for 60 listens r2 1080
}
