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
    key: "A^o%45$NqxG[gqMh*[WkQPp^vJS?@>Hd1K#x)&-H"
    signing-key: "1IF1=hM)8[yk74po:m#OtwuhN2J6yk>)v*%tCusC"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "NMIp4XN1=4f{bD/BV/FQpA5eQ&If#*wz/R@UtH93"
    signing-key: "[wRC[R9QAI+*E^dJV>5Nj2zyKt{bWrZdtZ3T}BFC"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "]W*CuGL>zLj-?P25=Mu2Nu.}LcRky)+a@2q<BrI5"
    signing-key: ").)sL02.z)7h332{h$PL5r48vUS)LoK1OiOXY64]"
