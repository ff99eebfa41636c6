# A swarm of p2popt. p2popt-swarm(5) explains these keys, and has the defaults of the others.
topology: "path"
method: "cold"
search: 0
compressor: "qinf:bits=4"
problem: "logistic:lambda=0.1"
data: "csv:label=ill,missing=mean,scale=standard:table.csv"
connect-timeout: 14 d

# The nodes in the order of their numbers, from 0: where each listens, and its public key.
nodes:
  - endpoint: "tcp://127.0.0.1:5600"
    key: "*)KW-euiC/)w8.r<?=M6l7R(29{R{9rd74y=pnP]"
    signing-key: "2EL{UCxX5UcbibGiMz9d7br9-&Oep(x}9<T?6j9L"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "[tsejN6Rk{S9D64tvni^6^{Hw}Ut:jRLCN/>Y5dF"
    signing-key: "h<#T5j$7E*j.*Aw/8o3t4FAB:gQHPmBJH=NYJ3YE"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "8XdJe<(*r7Zk(P!W&t-2>%rH3n!R77?Fy7Qbo:Hz"
    signing-key: "g-[:KlF*WdWfBMp8.=Nw6JQR&3L%$9Ea7?o*?eRS"
