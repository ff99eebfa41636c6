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
    key: "kZSgpc!5vaFN4vEsP<6avvm#CNt7*1]AX&?YqHO$"
    signing-key: "NSpd>gYpSnbc/94nViCkH}ySQy0uwQ-(J%0U$47J"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "GBO^%5<#mNqafcK8tzP7W7?=$NRp]O5ifdm4^<ve"
    signing-key: "}gz85a*?7nt0jd6B$$}67byPyGH)/hENL2T5mdBY"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "!PPDeDgcsVfNWo<Z[X3EF=)%60B/>B^DCG?(XY4}"
    signing-key: "dz4!@[KB3pnDBs^[A}rS0O4%bS2)Vq9Vi[GG5C}("
