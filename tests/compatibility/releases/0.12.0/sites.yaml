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
    key: "9I6jgVRE*5ck?t*yqh+s0$f-%iHf5EkQbBV[jL}N"
    signing-key: "uFopf=E:7*0%iepTs<W)BhJ*9tM%0s//0aAV]rWb"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "RXL.#GnfUVY&F[L!nOUOKAOqxF8wo0JB*adIx1k$"
    signing-key: "6Fhmzfs]D=tNN:+n!p[SQx8RtVm{-^UqK&T.3>i8"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "EPge9Arr<#[<cYbCLJ#zpsrTg@2nxIqYt1Lv)[%b"
    signing-key: "xLq8LW]1=7Y4!N]]Dj3T0)*(zv}hn>0bIzt{L.l7"
