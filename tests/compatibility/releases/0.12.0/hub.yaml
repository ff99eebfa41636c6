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
    key: "E-{n$DDhKQS2?%X}Mqz9y%tKUH%EvRU%)PIO.V:S"
    signing-key: "0#bUar*T&CuTst/WEbj9.U^>F]l/kFhfib.zwgsR"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "*HqA5oLw{5dHJiHhpSN/DO9l:V(8D8ThOKLWNrRX"
    signing-key: "UhS!yg+c1D(xW0&5@c-NC@0}L8oGG]YaNJ1Xh}up"
