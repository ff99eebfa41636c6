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
    key: "pLqzDY.PP8:VT^{Ri?rK9^84xY6&ES4B/PuE8d@J"
    signing-key: "jxP%pO(Dzy:MZ*0gb=Y]aKP=p=!dN{Ns/v2MH5*}"
  - endpoint: "tcp://127.0.0.1:5601"
    key: ".w@Xx*S^{9kEi0VQ#7-XDCxVwm6NL}7lDmw3sT>("
    signing-key: "/hTFQ^YG&#6oObmE{38@c*XaqXGsx3^@wH@XgT]q"
