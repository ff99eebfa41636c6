# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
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
    key: "lp^s@zB7hd[Q!0R3({)8OhX9kMsRErd%>T.peLBa"
    signing-key: "Mw6v.dqYoIW1a^d8v}6eCdssgB{N[Fp!76D%96sl"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "*j0RKms8kJ8+T*CQKDjmlc/+</?p?w^Q2b=SEDBn"
    signing-key: "wTR}NhJVp]ZqAc(Ua%lhHkDUK^]F*kpnol<6uJ[&"
