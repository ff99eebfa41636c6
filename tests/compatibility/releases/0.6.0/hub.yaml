# A swarm of p2popt. p2popt-swarm(5) explains these keys, and has the defaults of the others.
topology: "star"
method: "ef21"
search: 0
compressor: "topk:k=2"
problem: "logistic:lambda=0.1"
data: "csv:label=ill,missing=mean,scale=standard:table.csv"
batch: 4
seed: 7
connect-timeout: 14 d

# The nodes in the order of their numbers, from 0: where each listens, and its public key.
nodes:
  - endpoint: "tcp://127.0.0.1:5600"
    key: "lWEfcLW/G&J(:@EMkH2d*l#EpaT}sa!sQUa1x]8X"
    signing-key: "24.MT@uQSHHpLPer<(lU>YyxkCZFwlnQ2%*8dGXw"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "g0RXu}OApjcd*N8/v1^fV>bon1>RI*NEJ75qCq*B"
    signing-key: ")}6c>ApcnS&u9}l5?^f:rCLX5fh9T#FMd^/lSHS&"
