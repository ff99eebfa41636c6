# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
topology: "star"
method: "ef21"
search: 0
compressor: "topk:k=2"
problem: "logistic:lambda=0.1"
data: "csv:label=ill,missing=mean,scale=standard:table.csv"
batch: 4
seed: 7
connect-timeout: 14 d

# The nodes in rank order, starting from 0: the address on which each listens, and its public key.
nodes:
  - endpoint: "tcp://127.0.0.1:5600"
    key: "!c+$*hhvw!vLe}^F6]le.[7R5*>aV8@+^}RP.u]D"
    signing-key: "L+XFk>1=gZQ)[+(DF*KgD%NH3acP9gu(5[.g@HA-"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "upMz)+PH}Hl:j^1Cm1nfDn*-8MFdT^Z.+:FK2H(G"
    signing-key: "p6gY9N+]gAmi9+w/eF.lsyNDr&4Ik%j7&A?t2-#8"
