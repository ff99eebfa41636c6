# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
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
    key: ".&MVj=9*--@2ijjnb@N{SGut+7j4smPmQGDg$:C="
    signing-key: "U7bT5(PL)W^j0xP4p7eBkS)w>yUKx{Ah{&**:dl$"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "kaEHPzKX-cHio::kUreT&xDwoe.6b6iTdP3.}I{+"
    signing-key: "F6ww9fYj!CZ<BN&0N%A*MHg}E{@Ae}OS.$[>OfMZ"
