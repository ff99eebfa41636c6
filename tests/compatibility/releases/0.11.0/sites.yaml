# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
topology: "ring"
method: "acold"
compressor: "qinf:bits=4"
problem: "logistic"
data: "csv:label=ill,na=auto,missing=drop,scale=standard:table.csv"
shard: "own"
connect-timeout: 14 d

# The columns that each site's data set must contain.
columns: |2
  text ill
  class no
  class yes
  number age
  number dose
  text ward

# The nodes in rank order, starting from 0: the address on which each listens, and its public key.
nodes:
  - endpoint: "tcp://127.0.0.1:5600"
    key: "!kEXp[:ku81S{D05)RwjXq*tco7i2q7S3.QGK}b7"
    signing-key: "vnyI4-zXOt}}}XjhrzgI{g!I=MF-2haRUIIf%!S7"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "*b!bDgQuK4H%D>8@osT*}l.Pcg0XPYWsn@L4rh$Q"
    signing-key: "KEb.1MFnc33QbCnyyeG<eypbW<5:0!*7&VjF}vWa"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "Bl%GkAx46pL4{q-WT/H>6e9aSRz20A]wS{JE}=.G"
    signing-key: "=8)]XJLp[A+].Pp}UoIE+z=ak*-#K5Kyoab8JBKf"
