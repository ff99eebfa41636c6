#!/bin/sh
# Eight processes on a ring train a network 784-128-10 on pictures of clothes, without compression and with top-k of 5 %.
# The script prints the accuracy on the validation rows, and draws the loss against the bits in fashion.svg.
# Smaller values of ROUNDS (1200), HIDDEN (128) and DATA (sample:fashion10k) shorten it.
#
# The plain run reaches 84.4 % with 3.9 Gbit for each node, and the compressed run 84.1 % with 0.23 Gbit.
# Both together take 75 s of processor time.
set -e
p2popt=${P2POPT:-p2popt}
rounds=${ROUNDS:-1200}

train() {
    "$p2popt" run --nodes 8 --topology ring --dtype f32 --problem "mlp:hidden=${HIDDEN:-128}" \
        --data "${DATA:-sample:fashion10k}" --shard shuffled:validation=10% --batch 32 --compressor "$3" \
        --method "choco-opt:step=0.05,gossip=$2,schedule=cosine,total=$rounds" --rounds "$rounds" \
        --report-every $((rounds / 20)) --output "fashion-$1" --force |
        sed -n "s/^Validation */$1: validation /p; s/^Traffic */$1: /p"
}
train plain 0.7 identity
train compressed 0.2 'layers(topk:k=5%)'
"$p2popt" plot --x bits --y loss --title 'MLP on fashion10k, 8 nodes' --output fashion.svg --force fashion-plain fashion-compressed
