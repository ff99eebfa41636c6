# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
topology: "ring"
method: "acold"
compressor: "qinf"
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
    key: "Uq8BDD5ofW0h0&j6ikYj*oO7tC]D2AMV0JAvay9V"
    signing-key: "(mG:Yz3F{162yW5P!KkGH1rJ]@PO%ukOz7V0PdgF"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "2^k:a40$*qU#j9Qt.w^#]zn(o(1(H.Pl8hWDyc=d"
    signing-key: "R4>x.%e=!+sn7+B*k2I*mz>@RT)CRYdNYI1{>RgG"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "c3jAKoWwM/D[vRHei<?7r=TgT]f0fN^(&r(cTmG("
    signing-key: ">@ZF.l^k6MUr:S>{gLW@df}V^f9<b/g?9o4rYccg"
