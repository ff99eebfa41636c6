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
    key: "1!Pry<M*$/l6.L+z<11.=Fcak]nV0RiZ!z/j5Co<"
    signing-key: "4fN>^H]Wl)p+VUc:1lY&HzZQDCEXzW[iZP9/jZu6"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "[l*ldnCLf)y!^)b}x]OLN?7bcQWg>KET$^T^J&lo"
    signing-key: "HrST73?VW6eot@MYbeG8+sY}JoZ{ppsD&J+C7$:?"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "61nW@r2dOQ<vXD&-$A[>7o9]VQn[33+CTIX+4Gry"
    signing-key: "<SSnElpK4uX-3&?VhrLjH33SxKKs$>NpX:Uqs=kA"
