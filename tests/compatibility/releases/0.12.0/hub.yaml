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
    key: "IRd[=EPNf[o(gqHie:Va1*2A1x+YMX@r>G530uXt"
    signing-key: "99CE{{?nA%YFQqoIofXWSe]l1AuT-<N<5p^FSai2"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "M*GVn}M?6F:c.PPkL-?+a)N]ir-(38uL47xz/6(v"
    signing-key: "dNR}<50KIyXH+mjrvC5Xx*x>x)9^ak^iV!0x-#22"
