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
    key: "Zv29X541Er]fQ&j*/JwPO3Mes[R0^eNSfGevo*8r"
    signing-key: "0:PE@wQl1Y8tt}^+Bkg5+dYZDxRm5DpdN8iU<vV."
  - endpoint: "tcp://127.0.0.1:5601"
    key: "r?:bh3$7{-t&$!B8cbI(y&UU7(@<v.KASYWBqRe@"
    signing-key: "^/9v>U>PCF}ZvWUPi(uk2aK<YTd^WN^{Dq!XT5)}"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "[+Y!vBnwqZts-%XfYWq96RDFTx?3$rBgxqKBlRaD"
    signing-key: "I5&Y9Bp)DjWO2:$-r[oa}{?47nWZNI)+FLLgfECf"
