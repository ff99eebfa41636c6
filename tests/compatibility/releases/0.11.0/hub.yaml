# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
topology: "star"
method: "ef21"
search: 0
compressor: "topk:k=2"
problem: "logistic:lambda=0.1"
data: "csv:label=ill,missing=mean,scale=standard:table.csv"
batch: 4
seed: 7
connect-timeout: 14 d

# The nodes in rank order, starting from 0: the address on which each listens, and its public key.
nodes:
  - endpoint: "tcp://127.0.0.1:5600"
    key: "9vP5Tz+mPm&uz88F9HNg![09apNV&9c>W0PzM%AF"
    signing-key: "x^d.STxa!bt*u%+q-4@U*{j%u.Cd?}WU:e7jzv#G"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "3.]E+AnNR2rTsbhzPI.A*R*q<Z0g4J6))fR3mKzi"
    signing-key: "+>tS>S?)3gi(]fIBaLsJl{9N)g>5asj<NK=jzl09"
