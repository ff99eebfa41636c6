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
    key: "s{Px{<mSEn?x-@+a!y8N/QG.f0v$G3<SHG8D8/?B"
    signing-key: "NPEFIEOYkm8JZluOKAxgVQn)?k0>&yD#tTX*t-?1"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "KsgcIBN1cFKgF@cSyDe-i3^/B?8sQTmz$r5XguSN"
    signing-key: "^k]%w]0v8QCUbkrH?dM</@:Qen=sNfV{U{tpl(gF"
