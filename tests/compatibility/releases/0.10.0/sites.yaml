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
    key: "qL:]e3}tE?6*dYvz1#fA1GY117>yPaI8voK%0<A&"
    signing-key: "gIM:-A3@N.6FrHJ3QAP5(vRkRG@x]vF<QofGt1Wv"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "u6xcgiSKrGeFC/iHr]-INA=.)Xasw7Hq+^bYYJ%q"
    signing-key: "g$IO3^{8?194AaZgI19HCGQ4ED@BeV!Z%eD}Q47?"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "NyK1ojkYSfd0{{+D9#Nq98QKNbN==3<J/*C:uLE>"
    signing-key: "6*wNe<7#Y}5:sR}--eMalf*bQUALrqPZV]e8rH.("
