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
    key: "RLD-yO48u#xgBq!xK%:3RT5q!}62{BNp-8)J&/@&"
    signing-key: "TGCbk)i)R%wo?JhE?mNvtjGG<gJ?VT-AJ%*Sm>pP"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "MYc0f]pUXwb!E3sCBC^h?l8jrkCeDedyc#zuX-h^"
    signing-key: "[[vTGfDuFb6FLw1MZV9EOVSJ!qv$pq5.r%U)uqeD"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "/y32nIM+th3aspCYga5a06hRCk]q$lf}D>>3IEj%"
    signing-key: "xMkV<>@Bmsn$&-KOOu9E&=?Zs{!AKaLee3HLpIZz"
