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
    key: "avqWc5FHmg]HV4j<#6-pC8K%kmDkY}aP87[MJI<R"
    signing-key: "UEtz}uR3mYxk7]otXuYU1Dcd$N%(UnUCYL@>0bm@"
  - endpoint: "tcp://127.0.0.1:5601"
    key: ".)WLbdNll8ZfVW+ejbW@@Fzyp@bu*&BSQIXO%M@5"
    signing-key: "Gu>K9D2z{r4]>!PrevwPVq!16auRww4q:u=2HlZ@"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "iQlx4!l>ND.m5##.V8mvb)[:wozrCP<E:KDC3.aD"
    signing-key: "5?tl@[<=wYc<03V+GN>60vH65?6epA-StDK7G1R0"
