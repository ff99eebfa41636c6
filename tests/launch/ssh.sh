#!/bin/sh
# The loop and the tunnel of p2popt-deploy(7), with a real sshd on each of three machines.
needs="sshd ssh"
. "$SRCDIR/tests/launch/cluster_lib.sh"

# Each login begins in the folder of the present test, and has the variables of the build.
mkdir /run/sshd && ssh-keygen -q -t ed25519 -N '' -f key || exit 99
cat >sshd_config <<END
HostKey $work/key
AuthorizedKeysFile $work/key.pub
PidFile none
StrictModes no
UsePAM no
ForceCommand cd $work/here && PATH='$PATH' P2POPT_DATADIR='$P2POPT_DATADIR' sh -c "\$SSH_ORIGINAL_COMMAND"
END
cat >bin/ssh <<END
#!/bin/sh
exec $(command -v ssh) -F none -i $work/key -o BatchMode=yes -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null \\
    -o LogLevel=error "\$@"
END
chmod +x bin/ssh && hash -r && ln -s . here
# A locked account would refuse the key.
echo 'root:*:::::::' >shadow && mount --bind shadow /etc/shadow
for host in n1 n2 n3; do on $host "$(command -v sshd)" -D -e -f "$work/sshd_config" >$host.log 2>&1 & done
starts() { for host in n1 n2 n3; do wait_for 60 ssh $host true || { cat $host.log; return 1; }; done; }
check "the servers start" starts

loop() {
    enter loop && ln -sfn loop ../here && from_manual ssh-loop >script &&
        timeout 180 sh script && is_optimal model/model.json && said model/model.json n1/0 n2/1 n3/2
}
check "the loop starts three ranks" loop

has_ended_well() { ends "$1" 120 && is "$status" 0 status || { tail -n 5 ./*.log; return 1; }; }
start_tunnel() {
    on n1 sh -c "echo \$\$ >tunnel.pid; exec $(from_manual ssh-tunnel)" >>tunnel.log 2>&1 &
}
rounds_together() { grep -c '1 of 1 neighbours' 0.log; }
has_more() { [ "$(rounds_together)" -gt "$1" ]; }
tunnel_breaks() {
    start_tunnel && wait_for 120 has_more 1 || return 1
    kill "$(cat tunnel.pid)" && wait_for 60 grep waiting 0.log
}
tunnel_returns() {
    before=$(rounds_together) || return 1
    start_tunnel && wait_for 120 has_more $((before + 1))
}
both_stop() {
    p2popt stop control || return 1
    has_ended_well $first && has_ended_well $second
}
# An early timeout is harmless: the nodes rejoin, and only their common rounds count.
tunnel() {
    enter tunnel && p2popt init --nodes 2 --data sample:heart --method cold $endless --round-timeout 2s --output . >hints 2>&1 ||
        return 1
    on n1 p2popt node --swarm swarm.yaml --rank 0 --key node-0.cert --control control --allow-missing >0.log 2>&1 &
    first=$!
    on n2 p2popt node --swarm swarm.yaml --rank 1 --key node-1.cert --allow-missing >1.log 2>&1 &
    second=$!
    tunnel_breaks && tunnel_returns && both_stop || { tail -n 5 ./*.log; return 1; }
}
check "one tunnel carries two nodes, also after its restart" tunnel
plan
