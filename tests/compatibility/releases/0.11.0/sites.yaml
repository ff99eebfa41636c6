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
    key: "Xz(.6=7P[Z4y7G!EdB2D6iudUoVtFGu{n]KG9D(."
    signing-key: "zo@/LgtnXg-::*McB@eWzT}EuRRZtrx=%w-(M:AH"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "8PXwonbDWy-^-XpNYN^-IMZ#uajj[UT1FkmanTb6"
    signing-key: "IeZleRs8jR+}/4Ad0!eoL8w1vLG9=N)xV6eZMWmJ"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "E$n3{.YSq7i@7Oe*srV}-^bPL+^PF[/nL(z?+jXh"
    signing-key: "2F2e0iwnMC8c$#6hZ<A6e0?pwjFrx8u#mCqmcOtN"
