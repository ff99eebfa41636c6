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
admission-key: "biKzuMJ:<Dfh+kE@z2&5T{hB/O4tSbIZm4euP=(0 b3539b27053fdb693561eb4e"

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
    key: "@^/YWqH^ZsG6nm+A>Eka]5TK%X/lc={nxZd]?2Nn"
    signing-key: "biKzuMJ:<Dfh+kE@z2&5T{hB/O4tSbIZm4euP=(0"
  - name: "b"
    endpoint: "tcp://127.253.0.1:5601"
    key: "yh$]&ikA6?iun8rF5+=6fp!3MQzMR:ne-yv=jAJj"
    signing-key: "zR&{ro(.Q#^X79OFxr/]T:Pe{txRQMk4&@zPDfz!"
