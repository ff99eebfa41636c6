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
    key: "ETzt&QJVY!78Q-e^/fWdMc/*cO{(4h2-X^d1x)0R"
    signing-key: "PRp{aXl?jgHeA1?nY4vLS4%@yPCmf!%5&@vx(QI["
  - endpoint: "tcp://127.0.0.1:5601"
    key: "SEE^]wO2UKwyZYk([Or-V3OC]<$ZAn-p3Oikw7PL"
    signing-key: "KZw:a3c>rS1ZmSTOlVnD.Tja4t]tO+(!X{Xaa5<s"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "Nfh/{(I3k]OG-xflwKdcdRPO#bgC9F8dh8$x?6Ex"
    signing-key: "o-GUwUL}Iz+iZb^C{UgmpdIQ6o@[2&uZZWZ53wD8"
