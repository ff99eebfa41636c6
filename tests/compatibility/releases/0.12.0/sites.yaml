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
    key: "X0?LRjjW?Qr9(h{-vx23k[07YGud$C:DYtBn6wnZ"
    signing-key: "uBIHPFKO(PD+t2gb^J95<v%>HOp$gNGgI-6d5(6j"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "P5/!H%h$4aPzOP=:ZkcD8*JJ<3QvtWYNlop4*pc9"
    signing-key: "JFf$kb*%9pZ0Eymb}Et]Cdx#3q)!pK8DPnJ1U[r+"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "^-!Y*x0rO::nS..2)<:v)UD9Clvr%FFfMzk9VR^#"
    signing-key: "!%:Cav3.I(RZo#&@H(7c7=P6.uMKV]NzqEnNI!P0"
