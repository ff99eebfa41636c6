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
    key: "2Ue&@DFZ+/iUh=rF^.YNvw#okip<TfEe>u>P4z%7"
    signing-key: "dI:p6XT?ji[:@2W{>pB.?)tRk8x{3t!LM9G}ly.4"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "}t.Br3@2TV]+aB=Gz0@Egt5@Z!apyrw9mGtk(kF0"
    signing-key: "w.8m/(t43wPQ:/XR^QZ3tWJp.hd#KjHZGS5N0Zxv"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "PK)$gx]1<#{AY=%m]%y?yFJh6Xq<<ldYp(cJAed&"
    signing-key: "Q8b%MbfxC*T:8nbslf:JB/GKN6Si2hd]<f]eq^fz"
