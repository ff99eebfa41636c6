# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
format: 2
topology: "complete"
method: "acold"
compressor: "qinf"
problem: "least-squares"
data: "csv:label=y,na=auto,missing=drop,scale=standard:site-2.csv"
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

# The signed peer records that filled or emptied seats. See p2popt-membership(7).
cards: |
  8ead8beb8ecd851a831ebb3b265f0f7a8bf3f48d83115952679a4d09a7c540eda79e4293201e53fa5aee68a85836baa4d2043942f18985d13731684223097e0f 2 1 Ft.6Wz*WTE(#TiS(O.r9t36Cddt%h2:{3]-C3}Tm 290ofbVp}Jl/{-1T94xj>O[dy:$4?8D3F>Z=v?pM tcp://127.253.0.1:5602 c
