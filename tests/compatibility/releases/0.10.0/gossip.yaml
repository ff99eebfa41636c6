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
    key: "[i0](:&LG<a>j*pf^V)RUzmk=/XeM#ze<=%!}(:="
    signing-key: "j=17MRW<!Bo6V(08wTrdCa{NlsE!NQh$/5P1}Pi%"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "nu7q8%5h.JK%KhSWc)QIY%5q9:J:Si&fvQi.AS#P"
    signing-key: "dd#M}sFaW=aihDql9g]TR1A&35xQ{}z@W23K*/DR"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "?:$H}Mk#w$=>+)BR]@vG{#Ia8H((&KU9h0J%03>W"
    signing-key: "o0d9KL?g/NTvK.Nb%P*xVQc$2{52m[w}0x@{TW#F"
