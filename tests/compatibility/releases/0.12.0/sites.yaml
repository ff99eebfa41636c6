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
    key: "5?P^lt[2>yl7P4P@047$53m)G)?)0>phZ@@h*%y)"
    signing-key: "LOR*Jr{fVeJYX5F1(Or!:Ihbd3HIcd4Z6M53=^<*"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "+{.U2S3D{XyI#{Qzd4(*Fb4B9Y>$WYkHUQiW6)Q{"
    signing-key: "p-G1P1d/i#QmKUm:/@K3MDJD)3q[+K3X!QbEmHiP"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "U0uE7!*Kuae*DI%rM6{2*$W$fx0/U^7.xKFCil<N"
    signing-key: "(!ceq&^bEM6ll]#t=X8UeC71Awfk>U&bjy>)OK3R"
