# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
format: 2
topology: "star"
method: "ef21"
search: 0
compressor: "topk:k=2"
problem: "logistic:lambda=0.1"
data: "csv:label=ill,missing=mean,scale=standard:table.csv"
batch: 4
seed: 7
connect-timeout: 14 d

# The nodes in rank order, starting from 0: the address on which each listens, and its public key.
nodes:
  - endpoint: "tcp://127.0.0.1:5600"
    key: "G{c}3F5FNHtFA&VB43=J:8M6m0u5MCF>yR*]2+=u"
    signing-key: "yid^OQH{[m+b%k6Cg%aJ^+oWmOIQW9Wt9#xGiO3J"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "duT4]DyOO@apJy9AOhk:0$rNOY@wmdne)QZ/Sn-#"
    signing-key: "/+4T!DbTmI=q7aVF}a9rXh1/IPJwG/k?arZe5zP/"
