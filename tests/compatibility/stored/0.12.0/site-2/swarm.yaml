# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
format: 2
topology: "complete"
method: "acold"
compressor: "qinf"
problem: "least-squares"
data: "csv:label=y,na=auto,missing=drop,scale=standard:site-2.csv"
shard: "own"
rounds: unlimited
connect-timeout: 14 d
max-nodes: 3
admission-key: "8Km?c*U2OAVvY[jEzDt^P[yQ#sL1:cJgank8K36a a4455b834bd3973332537d66"

# The columns that each site's data set must contain.
columns: |2
  number y
  number x0
  number x1
  number x2
  number x3

# The nodes in rank order, starting from 0: the address on which each listens, and its public key.
nodes:
  - name: "a"
    endpoint: "tcp://127.253.0.1:5600"
    key: "rag00p}NvLukFixvtk(Yb-EAS9a1rDXc*BuRRmH^"
    signing-key: "8Km?c*U2OAVvY[jEzDt^P[yQ#sL1:cJgank8K36a"
  - name: "b"
    endpoint: "tcp://127.253.0.1:5601"
    key: "I>sq{j%UCu+w{m36>%$TH9EK1W?9e[{gUGJLv2g%"
    signing-key: "OaRr21>5i.ew@*DpD@)1AD$dDNw1jVLV#mQ5GFW]"

# The signed peer records that filled or emptied seats. See p2popt-membership(7).
cards: |
  f2e1bec077595d116b94a5c193f6f1f44c31a53340200e77a192aa33adf9c121a4efbbd8fbba7f3c64f3136f380105e7b313a4716982f1ae599de090fc499805 2 1 :@P#X6s(Qn=y>T#(^8+v-p5+lHE${KDR%S9rXq8( Q:5NS3Mxbu6CQ(DXHf#yNR{CLAP*qaUXLJLCUHgf tcp://127.253.0.1:5602 c
