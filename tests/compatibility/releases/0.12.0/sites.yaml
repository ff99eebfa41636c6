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
    key: "xl8o[(V1RK[lsCI0PLOLSj9m{dq%w&&f]$k>)Pa8"
    signing-key: "z&BELFg9b$v@[+apYGceEw}pH7U?8^pm}J}nQ6f/"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "zj(<y)&O9B<zKVXm([1Fv9ts-u*D1:8^Bl0ppzhQ"
    signing-key: "15}ts8KeejM6&j<cu?X+oZ&xg2?{?<w8cyEI1}]:"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "{PtFxHuWoBL00a7TEy{I[oV@aUfmx5Ts9[CAyiqS"
    signing-key: "-5^KRa+)9w.yvHcwolNb0!RY3oTJc4d$#4pKTZ29"
