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
    key: "6v.%V^q!@3<Y]E&SqM*Lw.:[w(s)lS9r3G+WJ#5F"
    signing-key: "PeEq0WU@U{JJeEXB=[:n/dgzHXf9LFB8)p20dL&j"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "&L&%0a//PK-Z6ayr676n=>W]g9&$zt(<9$Q<IW=}"
    signing-key: "q5]#0RVY/s(aC&+-@<XIKUg!lJHg?P^}%P2q:uuY"
