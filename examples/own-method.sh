#!/bin/sh
# A custom method without any code, composed from building blocks in the `method` setting of the swarm configuration.
set -e
p2popt=${P2POPT:-p2popt}
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"

cat >swarm.yaml <<END
name: "own method"
format: 2
topology: "star"            # node 0 is the parameter server
# A node sends the difference between its gradient and a shift that follows the gradient. The uplink keeps the largest
# fifth of the entries, and the downlink rounds to powers of two. Three of the four nodes take part in each round.
# Adam is applied to the mean, with 20 rounds of learning-rate warm-up followed by cosine decay.
method: "compose:source=gradient,estimator=shift,up=topk:k=20%,down=cnat,part=3,optimiser=adam,step=0.1,schedule=cosine,warmup=20,total=400"
problem: "logistic:lambda=1e-2"
data: "sample:heart"
shard: "shuffled:validation=20%"
rounds: 400
tolerance: 0                # all rounds of the schedule
security: "none"            # on this machine only
nodes:
  - endpoint: "ipc://$folder/0"
  - endpoint: "ipc://$folder/1"
  - endpoint: "ipc://$folder/2"
  - endpoint: "ipc://$folder/3"
END
for rank in 1 2 3; do
    "$p2popt" node --swarm swarm.yaml --rank $rank --log-level warning >/dev/null &
done
"$p2popt" node --swarm swarm.yaml --rank 0 --output results
wait
ls results
