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
    key: "9WDk<iz])yrbfnCT]Il?Vb@lttbd2)&mQ6{-c<GZ"
    signing-key: "F=Bg*z/Kn]0JoP2^RDget5Qo{-+N>NQF0sKyvQ6r"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "o6ueorHvFncZx[4L:{QOHtuR@7&NVZ1*-y/S9#qq"
    signing-key: "2NBGSAcUXg:1>7fxiXeRL&?p0++{!uPW1E.T==yd"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "W7^W[)x.j6YOXpn04kBYh%*f<fMNF#IC*0)g}xCE"
    signing-key: "fG9#9U&$3Z8+>0Hv.bLi:sf5aVkb{<VuDq6npyJY"
