# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
format: 2
topology: "complete"
method: "acold"
compressor: "qinf"
problem: "least-squares"
data: "csv:label=y,na=auto,missing=drop,scale=standard:site-2.csv"
shard: "own"
rounds: unlimited
connect-timeout: 14 d
max-nodes: 3
admission-key: "U11I]p3=r:E-MfsJc<kp53P8DJOxHvr2Dj{6d)[A 9d85424bb112a44cf4e7ea95"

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
    key: "5BSpWfauzOJZjR.h[}GY+d8{%6v:hs7E4qLjK]B0"
    signing-key: "U11I]p3=r:E-MfsJc<kp53P8DJOxHvr2Dj{6d)[A"
  - name: "b"
    endpoint: "tcp://127.253.0.1:5601"
    key: "Wu0Z4z6vJ}n[UN4({p(Yjr9d0KwE0#]<+>TlsmiG"
    signing-key: "?biPhQg2C]*s<0z]mG<@agDuXNp[U!BEJUAu{a28"

# The signed peer records that filled or emptied seats. See p2popt-membership(7).
cards: |
  9be6b1db945429e9bb4711b07cbb71faef674ab5106df89ecd9299cb6140a0eb34066dea52fb0c1d636214cf5ecf9391062e490ffae42c222466e6b66a68c20b 2 1 64Ccr9ie?DOiXKjK!N+i(Y?6p&:}As>.AgA@f<-C bki9PsfVbYY{>^=178J4WwcPkUq<(Ws^m0^jTHYr tcp://127.253.0.1:5602 c
