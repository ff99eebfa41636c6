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
    key: "?idsgBEDVB4&cFjVXLTt5Z&TgW2vRf@l.U7.!1=G"
    signing-key: "O8?$Lkg6>7!*M[I<6?w^T7$w91[iEFS=6H+prX[W"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "4K?=YvC5:Win^/2XB/&7ZVtVCV]vCDw=xjn}lnai"
    signing-key: "9sepoG&{WOA@yEo)(AeUJS6E3&FViL2g5oHFPV*3"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "J}t&}s{xP)sN#erne6)UsOX>fCuErvWcD!LvE8wD"
    signing-key: "aW1:oJmyBORts7jW[:vSwcCCuQN{5fy*yvmCnGC["
