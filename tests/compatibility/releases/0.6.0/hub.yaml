# A swarm of p2popt. p2popt-swarm(5) explains these keys, and has the defaults of the others.
topology: "star"
method: "ef21"
search: 0
compressor: "topk:k=2"
problem: "logistic:lambda=0.1"
data: "csv:label=ill,missing=mean,scale=standard:table.csv"
batch: 4
seed: 7
connect-timeout: 14 d

# The nodes in the order of their numbers, from 0: where each listens, and its public key.
nodes:
  - endpoint: "tcp://127.0.0.1:5600"
    key: "eKiOsxaO2aP$v&Gff@c&sx+d^k0I)^&r.%(6U?9*"
    signing-key: "lMvG({Fh#}g8{<!QsT2cCZij=eXlpO&V.]<DaU+j"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "B!Q*]o+8=lmOp*xx=X2:kb5<iv$?V6*d#DnmLBDN"
    signing-key: "@22DLv/FJEUv<2/?:$b64l<}vaFt2(FoMzyRlF$d"
