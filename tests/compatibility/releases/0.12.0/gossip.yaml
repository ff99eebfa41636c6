# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
format: 2
topology: "path"
method: "cold"
search: 0
compressor: "qinf:bits=4"
problem: "logistic:lambda=0.1"
data: "csv:label=ill,missing=mean,scale=standard:table.csv"
connect-timeout: 14 d

# The nodes in rank order, starting from 0: the address on which each listens, and its public key.
nodes:
  - endpoint: "tcp://127.0.0.1:5600"
    key: "u9iL:[y:6NW8txsGW)Q:sjjeL*Jr1Cw]OT1e$g-K"
    signing-key: "}r$5)Ldz?RVJ%owoOQsE@}sd@xMN+xA?:GY0m$-="
  - endpoint: "tcp://127.0.0.1:5601"
    key: "h(-91%b0mdo/e?iz=$oN9{QnrdoA=QATK?=!&5)F"
    signing-key: "fxC?}N%9j#kxfT&g9kvmZ1a*<s:dfmEB=/Y)jf@2"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "Bc}BNV.g[GCa976fjuTtbB)xjBBY}h}*4f8ao9iF"
    signing-key: "1mVif9Gd!z)BXlA(g<Wv&ev%?EPfA9/8Q?G*e7la"
