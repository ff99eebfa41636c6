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
    key: "W&9JBkqGHyO7kpPeeZkirD{*cHIk:A=tj?QOU5Q*"
    signing-key: "MEsQUJjPYs42d9Yp&E?huJ7BbkmA=eDw^]/Ypr:#"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "+t{J5Y:Vm<Qz.!)b4OVeC[NbmozJw!dNBVVh.sXJ"
    signing-key: "K(N63+$x0:tEGozAL:%+UDB=!+RZ%[OA:*RjDRXq"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "nzr*Og^V]{F^/ayoWAF&H<x3y^lw=)PnrvVnjW/y"
    signing-key: "saBy8W8hkAS?&J8/q>Uv1SwD0QB/.>2I-G[=V5Tg"
