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
    key: "iIZT8G]EP5hz<fN<5rJpUR-W{kuvS(T^KpJx!*Rc"
    signing-key: "qIgXRwd^8aHGxu{f!%DFHf$KBIFT/w1!(12>V?Lx"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "A+gSOY$GE.A$+(Ha*bRLAEladO^D5Mhoa[{eFore"
    signing-key: "n4Yr>ca8Np3D@VTjV-2KZif}2l#y95r7Ww..mcPl"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "bQnGGtX{B&{)VxDd&kD5x#]Z7)xZ3Pid%gg([g0%"
    signing-key: "1K!/DpXrP5}A1]R7(DZPn)6Ed:/{fZk>:f2D$/:p"
