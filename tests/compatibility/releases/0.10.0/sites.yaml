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
    key: "*EqQW3]vh.=!:kLDjwfpHjv^UMQK7!RMzmaWYB*J"
    signing-key: "^#6)%nxLpq4X+=V30#T&N*^rN*6/iLu^j2KavjSF"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "R/^M)2}vWt?94]J<IUgJAtf$Vv:0xufLphSNJsf*"
    signing-key: "Hibnxw!WG8ze+6piXL4ljc!?]Q?w]Mpr!LoR8B2m"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "wE!fpUxY/g8f[(36r+tTd.r2c>1eb/jOWXK}b[?-"
    signing-key: ".Li9YKaJj<R70TU)%ba+9AX.cD!#3<M?lpFS(:KC"
