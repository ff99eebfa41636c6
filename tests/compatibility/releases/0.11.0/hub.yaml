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
    key: "WNg{$@iK2s!FG{5*m*ep5@DFUiAimXUgs#TkX!!X"
    signing-key: "4!sBGH*^<C?$H%Rg$PR6YUW/Z!v]&HotJZ!)Yue<"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "2tLAC}j9e2!lqGH6{@l1Sl6ip(x>)Fn:^./V?:5t"
    signing-key: "11I@%Kz/ci)5+0{BMsldD=nCH=SG(rWUu=k3^wvN"
