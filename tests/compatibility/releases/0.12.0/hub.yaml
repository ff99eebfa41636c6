# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
format: 2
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
    key: "Vg{7HeZ7R)<1Y(Zv}<)Q@$uQfWEaI!5n#86&aPC$"
    signing-key: ")9ftp^xf<Ua$=-Flu7(=[Uxt^u(8#UVhm5DZ{o}v"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "N+H$@nk8GctgK=!HlsbEMVR!@4}V/Fp7P{4xWF5l"
    signing-key: "a2eZ0C57sf8I:b5Il7!)a}se$OAJ{Y8}xf)Cq532"
