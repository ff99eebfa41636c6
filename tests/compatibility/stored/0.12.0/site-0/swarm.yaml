# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
format: 2
topology: "complete"
method: "acold"
compressor: "qinf"
problem: "least-squares"
data: "csv:label=y,na=auto,missing=drop,scale=standard:site-0.csv"
shard: "own"
rounds: unlimited
connect-timeout: 14 d
max-nodes: 3
admission-key: "(}p)n]$z/7MSI2oiXt=}3fHIr+MFx6(3A.XpCK@d 0b219283911f907e7b9180ca"

# The columns that each site's data set must contain.
columns: |2
  number y
  number x0
  number x1
  number x2
  number x3

# The nodes in rank order, starting from 0: the address on which each listens, and its public key.
nodes:
  - name: "a"
    endpoint: "tcp://127.253.0.1:5600"
    key: "<b.tbe*21{?9HN0LJnk6-:9.49kD}AVvyJvbo{t6"
    signing-key: "(}p)n]$z/7MSI2oiXt=}3fHIr+MFx6(3A.XpCK@d"
  - name: "b"
    endpoint: "tcp://127.253.0.1:5601"
    key: "t%C]6J##@C(17l/z{S8cM3HD&*5xtfX!&+C&!G6P"
    signing-key: "S@KrbjrpHvpmjtk)enw}(7)<&qm0!xN.9E.SsY!}"
