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
    key: "9HW*UMT<ZbJsrqh9#i)3-iw:xew+#XeWB/[[[7VF"
    signing-key: "A}3I{^n:lP=M.^#m)#DFL(mAx}WSUx+1z4@uX0#v"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "CeZYzb:^PKYjHMfDePS7t?IB8Y7T&m.QaQqlfI8<"
    signing-key: "1Nzt[!0S[Bx/$GmhQSKbx=<imNOoVl2q?+CYMjT2"
