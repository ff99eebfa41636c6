# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
format: 2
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
    key: "Mc!Y5]zLE5yk(//AdT3.([5hE7qF4-xj$(Ok-xn<"
    signing-key: "qObdLS]eE61*4:JCr5(=2H>>*I:3Z=yAFksh?7El"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "lG7ZOHSIfxJc0?c[7nHdAoiS?vVVT$k#PH+=K[@W"
    signing-key: "fg8PSaIJ>lC>v->8b[uvKu8I9Wg<q9MPLZe:UNR:"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "8SoT#6O56I@y7JmRMV8R9KdYnV[8!9ThCId]nX>S"
    signing-key: "-EH+xR>q@$q.+D=:7CUnNjQUl[FW@YiAwv=gVcQ!"
