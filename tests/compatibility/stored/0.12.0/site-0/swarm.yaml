# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
format: 2
topology: "complete"
method: "acold"
compressor: "qinf"
problem: "least-squares"
data: "csv:label=y,na=auto,missing=drop,scale=standard:site-0.csv"
shard: "own"
rounds: unlimited
connect-timeout: 14 d
max-nodes: 3
admission-key: "xF0jsxa!i<&h9A#3L!$ze[l>R*#T:oQ7q9=21Y#< a2b5ceaa5040190f09ee7ea7"

# The columns that each site's data set must contain.
columns: |2
  number y
  number x0
  number x1
  number x2
  number x3

# The nodes in rank order, starting from 0: the address on which each listens, and its public key.
nodes:
  - name: "a"
    endpoint: "tcp://127.253.0.1:5600"
    key: "VLKStTiP5etOr9NXI7&i!e{tT7Rev{:v0YV)olP6"
    signing-key: "xF0jsxa!i<&h9A#3L!$ze[l>R*#T:oQ7q9=21Y#<"
  - name: "b"
    endpoint: "tcp://127.253.0.1:5601"
    key: "kq)5Rh#s)jF4%Cg!&6E0=*qY[!Rj^cY.^V3?rDOn"
    signing-key: "?8%#0V5c+#FPD^FkZd[RfJ2M%db4aLLgU3+Xd&9s"
