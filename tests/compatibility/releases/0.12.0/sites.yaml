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
    key: "lPmJaifrMX+C/H^{r]q+t0HsTArQX!FPWly3O4P["
    signing-key: "Ic$YH8dHehV=OQ^Qf8QSLcXQ&uxX$UUY9bKW]/m&"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "i#[[L7KB-IP$0l1q[?DP+C10l[4n&gP8IT4=6a=6"
    signing-key: "qC<LLBcXA)rePLv!@r8xx^a?>Q+0TnFT(g2-mN3Q"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "dhcg<0>xY%M-*54w}?aiEW?zNUnzu#mdUY>m:x)t"
    signing-key: "nxs%d{b4OLX?)zpQa{!13/qQHV{>CLq1/wbS8OL$"
