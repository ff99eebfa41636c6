# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
format: 2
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
    key: "+qik[HiEO4v/a7-XemQIiknRfy@E$8){Kj0T!RB6"
    signing-key: "+1Be/3+%E@3k68[Dq>v>/TtpLT[=2URNeZMFd&k="
  - endpoint: "tcp://127.0.0.1:5601"
    key: "P^(XSV={:hUS3BUcAA4J8eR}#akz<!dO?]y]%-#%"
    signing-key: "8k5c]&ff4wI-WECulnXvJnf>GZI1dD/zq]cF>Br/"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "18Lu-ovx.G-O<Sj<2w/<(R-BzaxMSvK&uvU38J%*"
    signing-key: "Cg%zhj@c>o*^@al.iq[w}2-.iH-H#P:1/Tp*U>kR"
