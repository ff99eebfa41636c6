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
    key: "6!dFdKk1(nb]<Ds)KMp}dlq}dujdcmo@9B*68CNe"
    signing-key: "3BOvT{hdHlnaNBmPU&lQ=EM<.uuW7@a.i6qxLOR@"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "xR4:a%hWsY1f+z-0xnnOu#*#XYj(e]}kP=uzqFUc"
    signing-key: "ylOc}U$SvdBrqV%aKR]%Jj*bK{:uS.0/qsgg>9ih"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "uO-#ebx?zu-?Ussy/li/5N<Mmz[OT0>qv@yghQDa"
    signing-key: "ZA}PXEsHu^ds=iJy]v[rZWfpU70O6bicE?]l:vBr"
