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
    key: "ajlq5fS$C{GA+DMh$Q5d(cD/}.S(9/IPkIBXCe8*"
    signing-key: "mbQf2i=H=?}arbT):c!a)<M8{F-*Uv3)#TroB?]^"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "vz>t$]gO[J@J3Xvr*qc2O2KQd83[r^Z@-!-fjIZv"
    signing-key: "v.017HZ%F@NZ0tf7]O%Gqj--r92^A6rpRTb&JwP!"
