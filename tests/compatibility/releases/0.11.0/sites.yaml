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
    key: "m.QDxD&6oVt[^Tvpdd7FY^J?DeN8F&=Sw4KZ04M]"
    signing-key: "M.)f.B[N&YyF*S$Nb?w05j.gE-AM/[:jo^Mc]S%j"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "ESMUxy%^-tidz0<Gk]sT]s1p)Id}K9KCxZ2comI@"
    signing-key: "jNBSajcWd2HWI=8psUs2^?eqSSda&J+=6%bmz<4v"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "Wzh$TN({Em<tNfDG3u%qhbb#G{=H47aU^hzMY$c/"
    signing-key: "Z^[@sFo5}qVCraehw<x{ctljTVFZ!5vx(KrUJa(@"
