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
    key: "u03*kRVzzBtse*)&mRKw6M>b&NHYS@/91?i.K&b&"
    signing-key: "Xh!h=JC{.YdC%!/7Zaa]egtcSF1f#T?y{#iKdVKx"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "9(Zxo.[}AOFW<9+w/LVI>Gyq:6ahTkyhQEfcO-}y"
    signing-key: "*oQH*-FXXzaoV3/dR.?CN$>^LX*8&Ys#5iW8bqHW"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "O8X.v6g{WE:fzR&]X=b>92wQXgurQK*6nDDef^dZ"
    signing-key: "7IiP.n<2yy()s]>YRWuq+#&YnjUa0)hg#u-TlH}1"
