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
    key: "=GEg[xY24+GM]3f@S0K!8+<*xSF[imy^&:aE%Skh"
    signing-key: "H^XHwsta!V=DG0hiEXZ-kL!wqQ:S4Q=.KZiv}O}q"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "rnu:j4K!$Q1dOx%]hmQTSN}%Etyxg&P>&FyPkpY1"
    signing-key: "y@DOv5RGEsRGn-l{5KMSjH}-3mP{y$6wDW0C&nLs"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "I}X[QOKZonj.kd:%ha4SeffH-&o[&0nKFEV<Sw<J"
    signing-key: "dIkTPM}MvOxuRbU)[-?nF%3O[%hEW?hl#VkfUT%v"
