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
    key: "Fd6g@H@]eF}&R3]+@Kj34SY3<i(ws^eU:oh^<&Nr"
    signing-key: "NWh3(IpWc>bi&qhQHJqr<5*(:5&Ny1[!H^#7:tE4"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "<F+*{pRq@#}kFiBV!{h1R(W%b[&29d4kKD5YC{tY"
    signing-key: "g4gHzBLBz{26dgLw+!al]JDL{e/>iShXcw$yP(at"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "bR$o33+E*S&pF)yq>sYU{A2YCQ?nFrc{aP(Eh>6B"
    signing-key: "jH/DuXEf=9Sxv:1[d:{hPQF{[XvBT*1!{%w[%R8*"
