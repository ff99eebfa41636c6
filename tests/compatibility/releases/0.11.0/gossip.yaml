# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
topology: "path"
method: "cold"
search: 0
compressor: "qinf:bits=4"
problem: "logistic:lambda=0.1"
data: "csv:label=ill,missing=mean,scale=standard:table.csv"
connect-timeout: 14 d

# The nodes in rank order, starting from 0: the address on which each listens, and its public key.
nodes:
  - endpoint: "tcp://127.0.0.1:5600"
    key: "LM=pT<):dxw&Rk5HJg{xy?&ZnlBcpNzj^%Ubp4hq"
    signing-key: "agQGpC<EO8tDd*Q*cO8d6(#I(NmD#?+R18bq1F5A"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "Tv2HXjg6!.+)>t7)x+QknZk*<x^]B%VwPGbI5G/z"
    signing-key: ">nPgq<(JortH!vG)^wq<>C^Dvg!S{J=QL5EDDw$F"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "G-nmeezT>RQ7pler.%]*@(s:NLfWhYqJ92J6(7lo"
    signing-key: "k<c04px]kd@9bm^aVWVVN[POOf+y!BFuk)Wf4cSt"
