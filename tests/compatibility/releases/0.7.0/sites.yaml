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
    key: "H:pfFMo(OSXqTYErqZD!SMh9MkZvck%mCO%B}Xdw"
    signing-key: "X[2V=30kaMU>DSCVM-lNy^}(V4Cn>1/i&kD3e2=s"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "-aDMD@F0WrPO<??s!+j%GDm^3?)G4gX<rbWc7m*F"
    signing-key: "/(QPt5Gha./@V?LksiBGA4Bp4otz2:4uxBRH<lb<"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "@-PuHGIPz(D^oJ!/rZB(:t50OZ]HS33HF!?k)C?I"
    signing-key: "jfxGGa#c6/Z^V.EC/uIgwKmnV+!r+NzjOiaLT?mv"
