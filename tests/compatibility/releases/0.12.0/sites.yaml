# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
topology: "ring"
method: "acold"
compressor: "qinf"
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
    key: "VL}i2+?Zx>xyy8D>vMnq+X*^Z:?7[yiL/<xXftim"
    signing-key: "8OM1[Uw*!@GF!/v&{0!7Fy^nLYQ4OZM!4/26/@/D"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "IJF2Ntv)cZQByOH[P=2I*g9N/<?GC90*OVLGZ*{b"
    signing-key: "wc6+6r]H$-4h^U(49=wB+%:SGw2&pzfSHO#=m+/$"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "kXz^3?g)+faK8!:6y>dpc>kO%0$S&LP+2{sJt(ZA"
    signing-key: "GO?}[7H%(/v!I6>PWLWz4(TKKa+Mi44I3^XbCl%H"
