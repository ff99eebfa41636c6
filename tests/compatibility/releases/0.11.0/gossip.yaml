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
    key: "8i.GB{87<HWs97!m?#R:s-E-t1X*3bbUNHptX}}q"
    signing-key: "+DND(9736li+5V-5Wb!*QRl=0u3FD+C/]8veLfnF"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "eE<YVzy1=eX[JSMCnWBvEJL:)8>ZEyY>$#J<f7yx"
    signing-key: "d(lt[tK$A+jQBHeeE?4=4i=8puKpFP/iR*Cnrpeg"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "&jbIi0G2$Z11P$%n.8<bm4^TCF2@OY>xP9*-Tk9l"
    signing-key: "Ozo*tR!N$/aFv<ISTMSg@bM@6B9lSH<w@?==EI^:"
