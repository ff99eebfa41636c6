# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
topology: "ring"
method: "acold"
compressor: "qinf:bits=4"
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
    key: "o5}2o]CsR4II]PLzu[S{{n/*BisMkSSVUlPxM{^A"
    signing-key: "E]nM:p!cyMP%PS/kvR[PX!{O{?1sEM!yN{Utvy8f"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "-O!M/=vGGk+j}3p)V-v?^fB1{EO44Dyah4NQaHzn"
    signing-key: "vRvW=&tc-<ko?xg1a=Kgr3ARcf>g-umCyq]>7Kbq"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "T}]*Wid$H.j0ws^jK]znppHmxZ!b(]Ie#I)K?zVt"
    signing-key: "<Y]!-vP)q4B{t=J+x#+/4UfDSRUJ/%XR@n[P&X(+"
