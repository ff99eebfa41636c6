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
admission-key: "0k-7SMxN5g{]3akD&!}pxA/!ZJ1Etu(#aY=B:FSm cdffe399b6753f6952cc2aba"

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
    key: "k2uR^@.)>zlc#06YNr3d?</7lY$h(i)dLV^lqDuY"
    signing-key: "0k-7SMxN5g{]3akD&!}pxA/!ZJ1Etu(#aY=B:FSm"
  - name: "b"
    endpoint: "tcp://127.253.0.1:5601"
    key: "c{6kB=unlZ97!kQ/AO4*+l{+uSnN8^C(gwK^jA4h"
    signing-key: "ay^9y2YkeZ6I1KLb?<8EJN?.-ngQxtRVM?DM70uA"
