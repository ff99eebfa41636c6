#!/bin/sh
# Eight processes on a ring train a 784-128-10 neural network on images of clothes, uncompressed and with top-k (5 %).
# The script prints the validation accuracy, and plots the loss against the bits sent in fashion.svg.
# For a shorter run, reduce ROUNDS (1200) or HIDDEN (128), or set DATA (sample:fashion10k) to a smaller data set.
#
# The plain run reaches 84.4 % with 3.9 Gbit per node, and the compressed run 84.1 % with 0.23 Gbit.
# Together they take 75 s of CPU time.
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
