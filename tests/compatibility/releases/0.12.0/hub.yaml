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
    key: "vanZbUuruDWP8:Udo$(::yulefZ/T{X&/uGmKaoB"
    signing-key: "TK:1TS>A<U<DP+nS!::=wY8</hbk^FaBfn+zI]-7"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "*@yS6ake?rv#zf!iK<$#ML)]CDXEzzY7i)hV3O.)"
    signing-key: ":(cxm2rQ>[xvPB6M9o@s%fG9v}yGX%32gGrEiRRE"
