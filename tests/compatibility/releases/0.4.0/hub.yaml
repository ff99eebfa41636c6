# A swarm of p2popt. p2popt-swarm(5) explains these keys, and has the defaults of the others.
topology: "star"
method: "ef21"
search: 0
compressor: "topk:k=2"
problem: "logistic:lambda=0.1"
data: "csv:label=ill,missing=mean,scale=standard:table.csv"
batch: 4
seed: 7
connect-timeout: 14 d

# The nodes in the order of their numbers, from 0: where each listens, and its public key.
nodes:
  - endpoint: "tcp://127.0.0.1:5600"
    key: "GeGda@yC98&{rRVh{C@/cyZ:*Zwz!8T{q+>m8{@o"
    signing-key: ">/twfZ#E9nd-eWbz:Z{$3G0R@OgyC}HZx5m-Neiy"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "SP9({mb]W:fYA^)Tc16kszdN=^fBE(9&I:Ovy*#f"
    signing-key: "^s+[W0RA?fstZ?n:DxHL+m9N4XPD>j.6aj5Rwwc}"
