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
    key: "OVSRsUSc^bCZ#FTw%0Xs[gi}^]w}KF8^p}%KQs*c"
    signing-key: "62&mI-XFV(NQ&b2D]W^-dAm^$uMZl!g(<e5H#oT3"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "f&#T2vO7AEr888j4<MArXhDV]<)R*B=54L@a@?$n"
    signing-key: "(QY*2<1-wR/DVrQ&(&GyTG(bxE*-*bCnTv{KnW<I"
