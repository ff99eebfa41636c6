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
    key: "5AkD@easHpuFv>lT=}#]StArVU+ndTwL0S)MvffT"
    signing-key: "<22:bcm3#&f4mV<N:w1(FHAU#WzC$OB0FV}.5>k?"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "9dr?P]ln@f7W*!aw}-m^o&ZA=7hbQF??L6=nz:Q+"
    signing-key: "}Pyhdu}CB3dvkU!>f6ZH>CLCqB2/M[lTa=T6pHFG"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "<gecBkT?oJa9AbC*M7IqnCm9-(RFGXN:7lt(MsOE"
    signing-key: "zI1(%Ugzj*OK6n0m9lP%rz8$Afiwg/0>[QFdsULX"
