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
admission-key: "Xfb=y:}!j+}$o1J/RPxGGm(+LK2rw1:#&iDoL{[v 631da33f23e7a8232a5d2400"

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
    key: "]4n@8ys]4mAedRE8Q!.Ixl]oewgMMrWwm4HV)Nni"
    signing-key: "Xfb=y:}!j+}$o1J/RPxGGm(+LK2rw1:#&iDoL{[v"
  - name: "b"
    endpoint: "tcp://127.253.0.1:5601"
    key: "YOP[Q!MqJJXvtaHO+kkgIbXUt-)i49Ov6b:d!.Rl"
    signing-key: "6Q<fcld>gW5F8jh?<pAyTIes:4OYT86cf5kvZ%O^"

# The signed peer records that filled or emptied seats. See p2popt-membership(7).
cards: |
  3d328fbbcc215b8906d32a9c7af792adaa438eab04be32f4d82ac649e97b312c258245b5b6a7e0dde4cd7b2c869a47c1b01c346aed9edee9e230934d8f874b00 2 1 }w*6kIBEo3j&EClm!VLGn{0>b!w^Z*B]rfiQJo]N wWdqk^vs-ZX09W{JXTElil3TF:Jub:&(5j5<O5[w tcp://127.253.0.1:5602 c
