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
    key: "8a>]F>?!Au=:RWT/&[(>.@xdr[F0C5OI]=E0o>bm"
    signing-key: "{lWLGRG?@#Y3{vz?H!Ik5a7YeYd{(EKKtD<(nw[!"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "4A1%u/}an2efsPr/ZAI&KlSj[mSW31qX%xXw(TQc"
    signing-key: "H7.fcg}fq:9YVI%+pCsS@]z}P3Q^lmZS22!-X/P="
  - endpoint: "tcp://127.0.0.1:5602"
    key: "k/Y%n*@]a2G6}hET30vMM^U=)0aTNU@]XGg:x#UP"
    signing-key: "qkw%ZCNPIEFG(x%Y7+9=I!l9F=+u}Vqi8.Z9273)"
