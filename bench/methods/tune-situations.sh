#!/bin/sh
# Compares p2popt tune with the best of many settings that were tried by hand, in typical situations.
#
#     tune-situations.sh [PATTERN]
#
# The pattern selects rows by their name, such as 'convex*/slow'. Both settings run on the same simulated network.
# The status is 1 if the result of tune needs more than 1.1 times the seconds of the manual setting.
: "${P2POPT:=./p2popt}" "${BUDGET:=45}"
pattern=${1:-*} status=0
set -f

links_of() {
    case $1 in
    slow) echo latency=100ms,bandwidth=56kbps ;;
    far) echo latency=30ms,bandwidth=10Mbps ;;
    fast) echo latency=200us,bandwidth=1Gbps ;;
    straggler) echo slow=10 ;;
    faults) echo "$(links_of far),churn=12,churn-every=5,churn-for=3" ;;
    line) echo latency=100ms,line=56kbps ;;
    esac
}

# best FIELD JSON: a field of the best trial.
best() { echo "$2" | sed -n 's/.*"best":{\([^}]*\)}.*/,\1/p' | sed -En "s/.*,\"$1\":(\"([^\"]*)\"|([^,\"]+)).*/\2\3/p"; }
seconds() { best seconds "$1" | awk '{ printf "%.3g", $1 }'; }

# compare NAME NETWORKS PROBLEM SETTING
compare() {
    case $3 in *--goal*) goal= ;; *) goal="--goal gap=1e-6" ;; esac
    for network in $2; do
        # shellcheck disable=SC2254 # The pattern may have wildcards.
        case $1/$network in $pattern) ;; *) continue ;; esac
        tune="$P2POPT tune --quiet --json --nodes 8 --transport sim:cpu=1,$(links_of "$network") $3 $goal"
        manual=$(seconds "$($tune $4 --search no --trials 1 2>/dev/null)")
        found=$($tune --seconds "$BUDGET" 2>/dev/null)
        verdict=ok
        awk -v a="$(seconds "$found")" -v b="$manual" 'BEGIN { exit !(a != "" && b != "" && a <= 1.1 * b) }' ||
            verdict=MISS status=1
        printf '%-4s %-24s %9s %9s  %s\n' $verdict "$1/$network" "${manual:--}" "$(seconds "$found")" \
            "$(best topology "$found") $(best method "$found") $(best compressor "$found")"
    done
}

all="slow far fast" star="--topology star --method" complete="--topology complete --method"
cancer="--data sample:breast-cancer --problem logistic:lambda"
softmax="--problem softmax:lambda=1e-2 --data sample:digits --shard by-label"
mlp="--problem mlp:hidden=32 --data sample:digits --batch 16 --dtype f32 --goal accuracy=0.95 --shard"
average="--nodes 16 --goal gap=1e-8 --problem consensus:dim"

printf '%-4s %-24s %9s %9s  %s\n' "" situation manual tune "result of tune"
compare convex-small "$all line" "$cancer=1e-3,weights=samples --shard by-label" "$complete newton-bag:p=1"
compare convex-ridge "$all" "--problem ridge:lambda=1e-2 --data sample:dna --shard by-label" "$complete newton-bag:p=1"
compare convex-large "slow far" "$softmax" "$star fedcomgate:tau=50"
compare convex-large fast "$softmax" "$complete nesterov:beta=0.95,step=auto*20"
compare convex-ring "$all" "$softmax --topology ring" "--method cold:step=auto*1.9 --compressor qinf:bits=4"
compare network "slow far" "$mlp shuffled:validation=20%" "$star local-sgd:tau=20,step=0.3,up=qinf:bits=4,down=same"
compare network fast "$mlp shuffled:validation=20%" "$complete powersgd:step=0.3"
compare network-unlike "$all" "$mlp dirichlet:alpha=0.1,validation=20%" "$star adam:up=qinf:bits=4,down=same,step=0.03"
compare average "$all" "$average=3" "$complete choco-gossip:gossip=1 --compressor identity"
compare average-sparse "$all" "$average=3 --topology exponential" "--method dgd:step=1"
compare average-changing far "$average=3 --topology matchings:complete" "--method dgd:step=1"
compare average-long slow "$average=1000 --topology exponential" "--method choco-gossip --compressor qinf:bits=4"
for game in quadratic-game bilinear-game lagrangian matrix-game; do
    compare game-${game%-game} far "--problem $game" "$complete cold-vi:step=auto*1.5 --compressor qinf:bits=4"
done
compare byzantine "$all" "$cancer=1e-2 --shard shuffled --attack alie@3 --goal gap=1e-3" "$complete robust-gossip"
compare straggler straggler "--problem logistic:lambda=1e-2 --data sample:spam --goal gap=1e-4" \
    "$star compose:estimator=shift,part=4,optimiser=nesterov,beta=0.5,step=auto*2"
compare faults faults "$cancer=1e-2 --shard by-label" "$complete nesterov:beta=0.9,step=auto*10"
exit $status
