# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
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
    key: "wC@&^cXTUD0OoXjF&^9lY<x$+J+YIN+Cu6<*G9bD"
    signing-key: "-S)(REeb:$F8X^)hR^B^d>F9VfzusjR2&FNjR{tT"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "1Nzmt/<Dp-0E<E:]]uak8L*vi+XQf[>c9](j<9Fo"
    signing-key: "&P(<>D6DPj/*]#e3d+:#(E^TddBXFX-V8Kkfh*fI"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "jJ1s=9?[&EvZdZ%Z!uKKBK?U.*u:(:@d>+ZE4=Pz"
    signing-key: "@f<!O1IenUND*tD5gK@au6JtF2@Z}HTkja5PDUcm"
