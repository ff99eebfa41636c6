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
    key: "ne#2F}toLBK8.QR}*0oVcXwrVr3Fi+LY{!=]XgM4"
    signing-key: "q166crkpxDqtGp>e$jjKJT.${(R/.h-km8WhR4QY"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "-*&iUC2rkSN!caFVR3E-!S-+!fmdwJDG+rK-LSKo"
    signing-key: "6t/W7[dkRwRPm5F3wq>18nrH)+>WI9(CF(EuDW[@"
