# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
format: 2
topology: "star"
method: "ef21"
search: 0
compressor: "topk:k=2"
problem: "logistic:lambda=0.1"
data: "csv:label=ill,missing=mean,scale=standard:table.csv"
batch: 4
seed: 7
connect-timeout: 14 d

# The nodes in rank order, starting from 0: the address on which each listens, and its public key.
nodes:
  - endpoint: "tcp://127.0.0.1:5600"
    key: "!cgVjw(YAp+pyJ&{ZP>H]O%uzXw5B=Z6a.P^Sqly"
    signing-key: "^d]4VBYdGHxqE9?s*=BD}3(&w/Mo#n{9sGkoecdv"
  - endpoint: "tcp://127.0.0.1:5601"
    key: ":dwx3*u?u%s[8Q2fe(yLTHE=Dp-}<i3T]tXbg/^d"
    signing-key: "tR:z<}o29b(PN2M&ka.8nr%5C*}>MZu(MGgHND0p"
