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
    key: "IYuk][]f&eB99Ole*fND}z/S93x9no.cI:!ajtck"
    signing-key: "iXsSX9iWom+d3DTM!Hj3p<TL#g>dE:S)%(WWs1>R"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "GFMZ%B+NPI/WN+Uu-WIH.l*tZlYoc5n6QS/l-2/*"
    signing-key: "Pjr!L3p>7>/h*Bj}AYmUiuQHpb-hDv*G[Aq-eqP."
