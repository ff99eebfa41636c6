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
    key: "K?{Hyv{/WzKX*FSv&/!@*xE<r}6:t#dNw+1]#DCS"
    signing-key: "eE)5nIOLP+sPMNhc&jaF9%7TyDraNojv!%DUUMAM"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "ophrUq^UwvbnL)y[BDgSxQt*%en?UW2N}M4fat]e"
    signing-key: "i&@M$X3>]y05EJ[nD.2SX}2<QO>5@bJ=(Le{Mf&7"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "Vw{3avxHA8xQw)wf(rj3bCPl35?!Hnnk44EazMZC"
    signing-key: "[R#)Wn=&[<B%rS&aEG/0bWu.Bb^Umn+p-yg2%ss1"
