#!/bin/sh
# `p2popt run` with methods and problems of every kind. Real processes give the simulator's result bit for bit, and the
# methods reach the optimum.
. "$SRCDIR/tests/lib/swarm_lib.sh"

same="--nodes 4 --topology ring --method cold --compressor qinf:bits=2 --problem logistic:lambda=1e-2,weights=samples
    --data sample:heart --rounds 60 --tolerance 0 --seed 5"

# reduced TOPOLOGY TRANSPORT COMPRESSOR: train with all-reduce, with the result in the folder TOPOLOGY-TRANSPORT.
reduced() {
    "$P2POPT" run --nodes 4 --topology $1 --method allreduce:optimiser=heavy-ball,beta=0.5 --compressor $3 --rounds 40 --tolerance 0 --quiet \
        --problem softmax:lambda=1e-2 --data sample:digits --transport $2 --output $1-$2 >$1-$2.out
}
all_reduce() {
    reduced $1 tcp powersgd:rank=1 || return 1
    reduced $1 sim powersgd:rank=1 || return 1
    cmp $1-tcp/solution.npy $1-sim/solution.npy
}
for topology in ring star complete; do
    check "an all-reduce over a $topology of processes is that of sim" all_reduce $topology
done
# Both add the terms in ascending order of rank, so they round alike. A ring adds them in another order.
check "a star and a complete graph reduce to the same bits" cmp star-tcp/solution.npy complete-tcp/solution.npy

# proximal TOPOLOGY METHOD COMPRESSOR: the l1 penalty needs a proximal step. "gap" is the difference from the reference
# solver's objective value, and must be at the level of rounding errors.
proximal() {
    "$P2POPT" run --nodes 6 --topology $1 --method $2 --compressor $3 --rounds 6000 --tolerance 0 --quiet --json --transport inproc \
        --problem elastic-net:l1=0.02,l2=0.05 --data sample:heart --output proximal --force >proximal.json &&
        awk -v gap="$(json gap <proximal.json)" 'BEGIN { exit !(gap < 1e-13 && gap > -1e-13) }'
}
while read -r topology method compressor; do
    check "$method over a $topology takes a proximal step" proximal $topology $method $compressor
done <<END
ring cold qinf:bits=4
ring dyna-cold binary
ring lead qinf:bits=4
ring nids identity
ring exact-diffusion identity
complete d2 identity
ring extra identity
star gd identity
star diana qsgd:levels=16
star ef21 topk:k=50%
star ef21:down=topk:k=80% topk:k=80%
complete ef-bv topk:k=80%
END

# network COMPRESSOR: a neural network learns the digits from minibatches in single precision. The required accuracy of
# 97 % is empirical; guessing gives 10 %.
network() {
    "$P2POPT" run --nodes 8 --transport inproc --problem mlp:hidden=32 --data sample:digits --shard shuffled --batch 16 \
        --dtype f32 --method choco:step=0.2 --compressor "$1" --rounds 1200 --quiet --json --output network --force >network.json &&
        awk -v share="$(json accuracy <network.json)" 'BEGIN { exit !(share > 0.97 && share <= 1) }'
}
check "a network learns digits with qinf" network qinf:bits=2
check "a network learns digits with topk of each layer" network 'layers(topk:k=10%)'

# layered NAME KEYS: compress each layer separately, with these additional keys in the spec.
layered() {
    "$P2POPT" run $same --problem logistic:lambda=1e-2,intercept=yes,weights=samples --transport sim --quiet \
        --compressor "layers(topk:k=20%$2)" --output "layers-$1" >"layers-$1.out"
}
# The problem's layers are 13 coefficients and the intercept. A single layer of 14 shows that the split matters.
by_layers() {
    layered problem "" || return 1
    layered given ",sizes=13/1" || return 1
    layered one ",sizes=14" || return 1
    cmp layers-problem/solution.npy layers-given/solution.npy || return 1
    ! cmp -s layers-problem/solution.npy layers-one/solution.npy
}
check "layers without sizes are those of the problem" by_layers

# game TRANSPORT TOPOLOGY METHOD COMPRESSOR PROBLEM. Methods for games send different messages in different rounds.
game() {
    "$P2POPT" run --nodes 4 --rounds 60 --tolerance 0 --quiet --transport "$1" --topology "$2" --method "$3" --compressor "$4" \
        --problem "$5" --seed 3 --output "game-$2-$3-$1" >"game-$2-$3-$1.out" 2>&1 || {
        cat "game-$2-$3-$1.out"
        return 1
    }
}
one_game() {
    game tcp "$@" || return 1
    game sim "$@" || return 1
    cmp "game-$1-$2-tcp/solution.npy" "game-$1-$2-sim/solution.npy"
}
while read -r topology method compressor problem; do
    check "$method over a $topology of processes is that of sim" one_game $topology $method $compressor $problem
done <<EOF
ring cold-vi qinf:bits=2 quadratic-game
ring dyna-cold-vi binary quadratic-game
star extragradient identity matrix-game
complete popov identity bilinear-game
star masha1 qinf:bits=2 quadratic-game
complete masha2 topk:k=2 quadratic-game
star three-pillars permk quadratic-game
EOF

# These rounds take microseconds. A queue between threads must not count as full only because the sender has not yet
# learnt how much the receiver has read, which would make the receiver appear absent.
nobody_lost() {
    for seed in 1 2 3 4 5; do
        "$P2POPT" run --nodes 3 --topology ring --transport inproc --method cold --compressor qinf:bits=4 --quiet \
            --problem quadratic:dim=6 --rounds 3000 --tolerance 0 --seed $seed >inproc.out 2>inproc.err || return 1
        ! grep absent inproc.err || return 1
    done
}
check "fast rounds between threads lose nobody" nobody_lost

f32() {
    "$P2POPT" run $same --dtype f32 --output f32 --quiet >/dev/null || return 1
    "$P2POPT" run $same --dtype f32 --transport sim --output f32-sim --quiet >/dev/null || return 1
    cmp f32/solution.npy f32-sim/solution.npy
}
check "f32 over tcp and in sim" f32

# alone TOPOLOGY COMPRESSOR METHOD...: each method runs on a single node. After the two header lines, every row of the
# sweep must say that its run ended at the limit of 5 rounds.
alone() {
    same="--nodes 1 --topology $1 --compressor $2 --problem logistic --data sample:heart --rounds 5 --tolerance 0"
    shift 2
    for method; do
        set -- "$@" --method "$method"
        shift
    done
    rm -f alone.tsv
    "$P2POPT_LAB" sweep "$@" $same --output alone.tsv --quiet &&
        awk 'NR > 2 && !/(^|\t)rounds\t5\t/ { print; failed = 1 } END { exit failed || NR < 3 }' alone.tsv
}
methods=$("$P2POPT" list methods | cut -d' ' -f1 | grep -vx admm) # it solves only user-defined problems
check "every method works alone" alone complete auto $(echo "$methods" | grep -v -e '^dyna-' -e '^one-peer$')
check "so do those that need a quantiser of a known range" alone complete binary $(echo "$methods" | grep '^dyna-')
check "and one that meets one neighbour a round" alone one-peer identity one-peer

plan
