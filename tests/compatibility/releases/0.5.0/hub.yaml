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
    key: "J{}(AqZJ6*<eQ8*G=d/L43>eK)28<K/#OcVlYoJv"
    signing-key: "HLHFvcfsY]PDkZ5TrX/-Nj3vJhTG#4xDY.OId:-@"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "FFVVVQrTgMXQ+nn!pCr?({uWrPxHRHpKBpwigz#u"
    signing-key: "8lza9EgI0k=y(vQ[CqK8o)<{WC*.19SJm!]-VDKV"
