# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
format: 2
topology: "complete"
method: "gossip-lbfgs"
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
    key: "Qm$&:Vch7}mnUa<i$O+=[^>c7%59kJqSf}*MSF#o"
    signing-key: "g>:C[zLbb[m2MSkB}R[q/*IM]zU%[<:8HN!9$=F["
  - endpoint: "tcp://127.0.0.1:5601"
    key: "E8A-a8v$}{-@}d8LnxUr=%olXUy44TeL9K[0$Sso"
    signing-key: "CwHeuW[w=UW.quP@73mJIJ]O6ZE6tXy?(eds)cu["
  - endpoint: "tcp://127.0.0.1:5602"
    key: "t+.FX3lOGD7W#fES:fwqk$=!-:7I^*U3O39Srp]}"
    signing-key: "UmF&K3zo6m30UZ&zL+<ZA>#5*xqVptIKvDa[1mXQ"
