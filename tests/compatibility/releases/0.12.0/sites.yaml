# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
format: 2
topology: "complete"
method: "gossip-lbfgs"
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
    key: "ze}i?O^K=S=P?dn7c.3z>G0AYpwgA8/O>cm-2#B3"
    signing-key: "TC$3vGVq/:CuIORHQbSb1uW.ISKMQ[y+(wRQV-*K"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "uF=V<qV=42QFJP(+AX6z8t(tDIyv<l[Y&6RzNUDY"
    signing-key: "]CkA5YT#pls/93#g%BkHlhaL$tHonpT{W]9[A{<Q"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "7Tc!6Dt}gU^A+lbO+S>v+-l.k>:1zWx{dGn&M2ne"
    signing-key: "az^H@^xssFgKEl7D9qT6Yv)s5SKDlhvXGCqmMfgc"
