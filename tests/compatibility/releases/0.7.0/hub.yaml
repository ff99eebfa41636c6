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
    key: "Ja7Vnf(AXavM+y<[z6M5Ui4^5QPmP*0WPE++P0:d"
    signing-key: "jQT[quOz:T=w1bwf%hOb3BHE7EMI^af.ff%2*x@J"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "bv}<c{W3%QVfBHLMTAX5Go8Y3Bm2h#f$wVzfYgU9"
    signing-key: "H+F>I<zHvr)B[N)!9:z8h?uA9{8XbBMaN)t@f-8/"
