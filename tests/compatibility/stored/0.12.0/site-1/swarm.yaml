# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
format: 2
topology: "complete"
method: "acold"
compressor: "qinf"
problem: "least-squares"
data: "csv:label=y,na=auto,missing=drop,scale=standard:site-1.csv"
shard: "own"
rounds: unlimited
connect-timeout: 14 d
max-nodes: 3
admission-key: "b:Nw/YKvmz]c+=xWtdRS^x#h{w7}av1-EaXBFQui 24ef2580edd88e4ddc18bf0f"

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
    key: "QUEUX0MIr#W3M/T>5rV^S-jp#M:RYZ{{@K%PmCPV"
    signing-key: "b:Nw/YKvmz]c+=xWtdRS^x#h{w7}av1-EaXBFQui"
  - name: "b"
    endpoint: "tcp://127.253.0.1:5601"
    key: "d>+cvc3Gin/QC%*0z)U6q.-s]*2g1P?>q?w*^(>%"
    signing-key: "la26ZCwVYwBl<lr8}3X:R)W)@Ah3RM-sM(<j1w(]"
