# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
format: 2
topology: "complete"
method: "gossip-lbfgs"
problem: "logistic"
data: "csv:label=ill,na=auto,missing=drop,scale=standard:table.csv"
shard: "own"
connect-timeout: 14 d

# The columns that each site's data set must contain.
columns: |2
  text ill
  class no
  class yes
  number age
  number dose
  text ward

# The nodes in rank order, starting from 0: the address on which each listens, and its public key.
nodes:
  - endpoint: "tcp://127.0.0.1:5600"
    key: "87EwSK5Ya0*R4MiBAy3RN/KzE*!P^USXmHCmDgH7"
    signing-key: "lF)5Y8x3(FK(CmFpAYv5?[51x/5BN:W1COw(GT8)"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "3/Ax(ors)pW=DsULqNnnAa&!d<lAcr0Xj@h0i{FN"
    signing-key: "-kHbYd<3pT4{+RYhj5LGeY2>LPlNHLw3<ltdI&[<"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "g!o+-@R>D}iYR:.wg+6lSHgF)wpj?7{7>q(i7]@E"
    signing-key: "]baxB:-Fsie>8Pwe-j1ITK5Jaf#k.)Ox$%![rjF*"
