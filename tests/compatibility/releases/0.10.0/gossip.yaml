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
    key: "nnY/K}E^[ISvyn0{8=J?z63ncgk205OrI{qY<voi"
    signing-key: "]oZozUTikxjR/I^jOP.g-mdH?pGBMt>LQRwT%7g["
  - endpoint: "tcp://127.0.0.1:5601"
    key: "p:cb6f[a1+Uiipu!vO.O^n<qKi6V:mq$T7l.GhRi"
    signing-key: "q<ZsE{Xz+r>qRFh{^4+CW6{Oz?sZRwEQbmM/vqDK"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "5?)t?)?Kge1nQ:iV=-Or/O0<iJ/cW<Jb/tw]97ta"
    signing-key: "ByIa0if[=%B$SNJFSM[T6&tT1TcC4pPN-$LV:1^}"
