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
    key: ">pPzkU2)u&Q*cdI5EfN/OY#9z(RtF$vgc!B.>=96"
    signing-key: ">.4nLTlHGK=F<ivYkT[p/+Lfd&#kH0GR2b4XZxwU"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "@!QJDm^lwW3B2#mh}iIU6^]jyikZ^.uNt=h{geza"
    signing-key: "ZFWD#@^&TAi3mTz>g<MUk7AXRzpnY$.7gwcSB-z["
