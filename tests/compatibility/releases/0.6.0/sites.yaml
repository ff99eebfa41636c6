# A swarm of p2popt. p2popt-swarm(5) explains these keys, and has the defaults of the others.
topology: "ring"
method: "acold"
compressor: "qinf:bits=4"
problem: "logistic"
data: "csv:label=ill,missing=drop,scale=standard:table.csv"
shard: "own"
connect-timeout: 14 d

# The nodes in the order of their numbers, from 0: where each listens, and its public key.
nodes:
  - endpoint: "tcp://127.0.0.1:5600"
    key: "NLE:r&aX*6.]n{ekN@=mLl?P.N9BAVHthLWqWO+4"
    signing-key: "I$aRjR2Ry?MVD!a.D+pPyE8wvB1paV}[p3^m5]q$"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "-V<4MhcSuj3T7&*d&Xpd]UOSL6OFQ{KrPdFtDUz:"
    signing-key: "(oLKYccg}v!5UY$X5?^e)1gKPU[(#x^5+ygx=1?2"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "![Z&6oZA&/vMqNlH=pddq0qYJLmJM3kV(Z{(8*D!"
    signing-key: "*)6GU&roJQ5]und&oqWBAI$wUBgsJ5X}mR2/0@To"
