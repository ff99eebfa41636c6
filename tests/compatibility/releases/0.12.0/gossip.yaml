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
    key: "6$&jTQUBi[kwd11=5PtU8L.>.Cb:GZVQC+uwZN[t"
    signing-key: "Cv3Aqqer^nVTPwx2K@v.v$#W%.$a*2DE&LZPa:50"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "hx>oeOTRX+/VvoPd6$ooDhl>e8)P@O9VZIgdxyS3"
    signing-key: "BEVB%(AFuR0)zq}F+taNr:$utS/6.=9.qqw)?&a5"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "?2W92m4OP]Css7)i?[c.9U(l?>qw5}WAbE!s0n[I"
    signing-key: "wBuN*tE1dtCcp/0Uf<^3)GRsoDQKO]v)(?R:wr*U"
