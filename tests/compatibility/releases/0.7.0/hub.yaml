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
    key: "JgX+Rp3HA<+EON&?ixP$7EpKcC/f-i7QfFmC#r71"
    signing-key: "^%gupUfd/5NuV9Ua8Ix=)s[W*.w7FQ4/=4Q&UBU-"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "CCqm]5197u%4Gs((GdK6iL5fH=!Zvv(0T:y7CZ%?"
    signing-key: "6+&q^Fwpo%/KZt#w(pa{.]3-L&ybo4UxdgS3Chs="
