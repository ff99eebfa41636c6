# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
format: 2
name: "archive"
topology: "complete"
mixing: "metropolis"
method: "cold"
step: 0.5
search: 0
second-order: "no"
compressor: "topk:k=3"
granularity: "layer"
layer-compressors: "b*=identity"
chunk-size: 1 MB
threads: 2
problem: "logistic:lambda=0.5"
data: "sample:heart"
shard: "own"
batch: 4
batch-shuffle: 1
dtype: f32
seed: 9
rounds: 77
tolerance: 0.125
straggler-timeout: "50ms"
standby: "no"
round-timeout: 3 s
max-round-timeout: 90 s
connect-timeout: 2 h
return-timeout: 7 min
min-nodes: 3
security: curve
report-every: 5
max-nodes: 6
admission-key: "key"

# The nodes in rank order, starting from 0: the address on which each listens, and its public key.
nodes:
  - endpoint: "tcp://127.0.0.1:5600"
  - endpoint: "tcp://127.0.0.1:5601"
  - endpoint: "tcp://127.0.0.1:5602"
  - endpoint: "tcp://127.0.0.1:5603"
