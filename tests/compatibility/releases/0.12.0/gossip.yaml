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
    key: "hg$5+oZWb#p5!DGCziX<Tv[!Aex.M@o{myyjmcVi"
    signing-key: "(XAT&rJG=^pr8Jh>vgtkW::ODeCi#ck6)H.cA)fq"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "Dmy5)p6L9HI]YRe7]8T0UfB0jhZhB!9z/(H-hhR%"
    signing-key: "H4YwQw7Mn#Ov/-qQ+DycDPBzsa-PQF:nW%D/=vwl"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "yVZyia3hTi7ABb0q)L4}g0p]8sCX{djm<{-kMHAY"
    signing-key: "e/t<.J&.7pdQas:>6C@DZB$&c)*u.qSCXoyg)]q:"
