# A swarm of p2popt. p2popt-swarm(5) explains these keys, and has the defaults of the others.
topology: "ring"
method: "acold"
compressor: "qinf:bits=4"
problem: "logistic"
data: "csv:label=ill,na=auto,missing=drop,scale=standard:table.csv"
shard: "own"
connect-timeout: 14 d

# The columns that the table of each site must have.
columns: |2
  text ill
  class no
  class yes
  number age
  number dose
  text ward

# The nodes in the order of their numbers, from 0: where each listens, and its public key.
nodes:
  - endpoint: "tcp://127.0.0.1:5600"
    key: "Cl>3M4w0ucLi?<ScqqwinbpZ/EX.04uHC9+&?N!u"
    signing-key: "y}d^q3c*QPK7hr9c)Hof(tRrPn3#Mvf6aMqe?#>t"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "?<[t]^qUwOn(NmY8^[E@!Nyo2vH^/yU)eiPwa4Jw"
    signing-key: "gM<@<-}>tuf6I}[[!hd0be-WiILjb<Vu3qUp$]A8"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "HG&?K)Aszj9xAm^7f:N)H+Q#X<V?sE:!$<r}3DNe"
    signing-key: "iHB0):RDKIjjiln(LtLPlI%jm+LG(pc3({TZliSC"
