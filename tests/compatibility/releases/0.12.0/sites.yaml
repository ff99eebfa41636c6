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
    key: "GA1RO7oR^aafBPeXVgcu4x90!3Mx(q>6nK(T+hAh"
    signing-key: "I%U&$TRxJ:o-OYFH9R%>5xcloP/Lo-izQwzIiUpc"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "p.eg&Tk4?Saw&ZrO{YPik%7vakB}ZZq0{*{mX3}A"
    signing-key: "=P{?%P<ruPba?2vgq<thiB/oPK%X:(1M#9^ebi}-"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "z<ci00C3fqo%m5o/49DP6tq[hiM.{QRcV1fC6Jax"
    signing-key: "i=eI4iQ6taY*G6nDW^*%nrZkwKzBE}<fs6(-aH0/"
