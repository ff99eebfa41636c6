# A small internet in network namespaces. Sourced after swarm_lib.sh and sites_lib.sh.
#
# The host "public" is 198.51.100.1. The sites 0, 1 and 3 have the same private address, each behind its own NAT. The
# router of site 2 forwards nothing. It has an HTTP proxy that allows only port 443, and a SOCKS5 proxy.
# shellcheck shell=sh disable=SC2034,SC2154 # It shares variables with the script that sources it.
relay=198.51.100.1:443
http_gate=http://192.168.1.1:3128
socks_gate=socks5://site:secret@192.168.1.1:1080

# inside PLACE COMMAND...: run it in one of the namespaces in $places.
inside() { where=$1 && shift && ip netns exec "$space-$where" "$@"; }
# serve PLACE COMMAND...: start a server. $server is its process.
serve() {
    where=$1
    shift
    ip netns exec "$space-$where" "$@" >>"$work/servers.log" 2>&1 &
    server=$!
}
# listens PLACE PORT
listens() { inside "$1" ss -Hltn "sport = $2" | grep -q .; }

# "net" contains the switch that stands for the internet, and rN is the router of site N.
places="net public r0 r1 r2 r3 0 1 2 3"
# The servers outlive single tests, and end with their namespaces.
remove_network() {
    for place in $places; do
        kill -9 $(ip netns pids "$space-$place")
        ip netns del "$space-$place"
    done 2>/dev/null
}

# bring_up PLACE DEVICE ADDRESS
bring_up() { ip -n "$space-$1" addr add "$3/24" dev "$2" && ip -n "$space-$1" link set "$2" up; }

# plug PLACE NUMBER: connect it to the switch, with the address 198.51.100.NUMBER.
plug() {
    ip -n "$space-net" link add "to$1" type veth peer name wan netns "$space-$1" || return 1
    ip -n "$space-net" link set "to$1" master switch up || return 1
    bring_up "$1" wan "198.51.100.$2"
}

connect_site_to_router() {
    ip -n "$space-r$1" link add lan type veth peer name eth netns "$space-$1" || return 1
    bring_up "r$1" lan 192.168.1.1 || return 1
    bring_up "$1" eth 192.168.1.5 || return 1
    ip -n "$space-$1" route add default via 192.168.1.1
}

# The router translates outgoing connections and drops incoming ones. That of site 2 has forwarding switched off.
configure_nat() {
    inside "r$1" sh -c "echo $(($1 != 2)) >/proc/sys/net/ipv4/ip_forward" || return 1
    inside "r$1" nft 'table ip site {
        chain out { type nat hook postrouting priority 100; oifname wan masquerade; }
        chain inbound { type filter hook forward priority 0; iifname wan ct state new drop; }; }'
}

add_site() {
    plug "r$1" "1$1" || return 1
    connect_site_to_router "$1" || return 1
    configure_nat "$1"
}

start_relay() {
    serve public twist3 transitrelay --port=tcp:443
    relay_process=$server
    wait_for 60 listens public 443
}
stop_relay() { kill -9 "$relay_process" && ends "$relay_process" 60; }

make_internet() {
    for program in nft twist3 tinyproxy microsocks tcpdump; do command -v $program >/dev/null || return 1; done
    for place in $places; do ip netns add "$space-$place" && ip -n "$space-$place" link set lo up || return 1; done
    ip -n "$space-net" link add switch type bridge && ip -n "$space-net" link set switch up || return 1
    plug public 1 || return 1
    for place in 0 1 2 3; do add_site $place || return 1; done
}

start_proxies() {
    printf 'Port 3128\nListen 192.168.1.1\nConnectPort 443\n' >"$work/tinyproxy.conf"
    serve r2 tinyproxy -d -c "$work/tinyproxy.conf"
    serve r2 microsocks -i 192.168.1.1 -p 1080 -u site -P secret
    wait_for 60 listens r2 3128 && wait_for 60 listens r2 1080
}
