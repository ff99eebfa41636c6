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
    key: "IuU.-gck-Q<^IxK.]GXrUe=c[}NV]R*h$eH:e:$p"
    signing-key: "sj0N])%&NZ@COai0kL.d52YcF+[4TsdShtPb!jW&"
  - endpoint: "tcp://127.0.0.1:5601"
    key: ":-L$bh-O((&>$es@[ssSxf?vlmi#4PITSDjF(Wt7"
    signing-key: "::ly-Nipo[dC<z#5)^P&1X$V%8#-sN/BtS?eaY%s"
