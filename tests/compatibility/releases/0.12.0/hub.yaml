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
    key: "Y6d!u(K1R3E^hd1B37R@QuCdz8UmFDD%WH4X)&]W"
    signing-key: "<XU!TN=]{V{HlJk9*HIq@iVU84Pim#ygJRosf-2r"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "kK:5%LFuon]k{G*qmtE$mOnwzwf+$}NZ8z?qax%["
    signing-key: "6v=33RRil:GTt+ze=Y!z0i$nc!{0FTu6{}pYEo-B"
