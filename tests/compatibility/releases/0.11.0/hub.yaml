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
    key: ".!w%iq[ZhPyjXA6loHg:6#$dv*Czv5Czb@(>>b/w"
    signing-key: "/O&g*jSq@N6Ucb{s*6.^a0VN[h$(c?M?RNK-/55J"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "N&D*nb<c5(1P43ucj:9J)yp.!5?-:Or-40s7?A7X"
    signing-key: "1i&[nF(g{sCR^YaiOQh^I%aS[^*IrGLY8Za<Ip[V"
