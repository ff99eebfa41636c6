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
    key: ">:glu-%Rmy)uVXM(g%W<u$fEfm%.EFPODwX?I7#u"
    signing-key: "a^vj@qUCvo:}Sb4k[C3XSk?%qs:W+LpOIaP/C1XP"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "<-=*fw$t2FLop<8bad.XEz9s3=/hN?1c3AaYLOfe"
    signing-key: "7*&n(7YGUyEBgs[kP)a#oSZq)9g6jU>linYo)Xiv"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "l7jHzk}S{%-.%cGv?&LkcEk)p5xX/13bb:]B=ndN"
    signing-key: "UICeKFJ[a&W=fXh@^[qOP%jjKqF/TbUyA1Hmv0.v"
