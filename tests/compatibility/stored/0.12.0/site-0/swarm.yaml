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
admission-key: "}wSM[6<SuF6aQ^$/a1PMvj%vEi3]YY{G&Km>7ztk c6564589ed8d476e56ed10e5"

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
    key: "}ap]tOVZSqDXZKh3prG&2m-MmBX30P&K<WV34w9+"
    signing-key: "}wSM[6<SuF6aQ^$/a1PMvj%vEi3]YY{G&Km>7ztk"
  - name: "b"
    endpoint: "tcp://127.253.0.1:5601"
    key: "urT#fKH&a0o!B(6mux8.iJj2l]].xBZb[]905Od/"
    signing-key: "XQICT/de?w)kj!/8el&JSWt@0HYG@tvjG@7s#*-#"
