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
    key: "Wc-gCOB+b#Mwup8Hnwo..h6r:bGCoeJV4er[a@[2"
    signing-key: "(Lfi@0kw4.@s[ado[e4wL)r)Iz!^z5cAZ2x0%^Yx"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "x^HtW8[r99Dod}yXQ]pi?#Oj9DpXw*rys6@Cbtpn"
    signing-key: "56Pg#D^!G//9V!C@}w@q}XVEoaC5WeNNK?)GZ{Yy"
