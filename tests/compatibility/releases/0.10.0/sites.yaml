# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
topology: "ring"
method: "acold"
compressor: "qinf:bits=4"
problem: "logistic"
data: "csv:label=ill,na=auto,missing=drop,scale=standard:table.csv"
shard: "own"
connect-timeout: 14 d

# The columns that each site's data set must contain.
columns: |2
  text ill
  class no
  class yes
  number age
  number dose
  text ward

# The nodes in rank order, starting from 0: the address on which each listens, and its public key.
nodes:
  - endpoint: "tcp://127.0.0.1:5600"
    key: "X(r=fg}W!WqP@rDXq7JV0Q1Rva68?&9$lBiLW92L"
    signing-key: "M)8-NH5[FJH)%&TD*=.otW47rv==w%K8HeOn/u1*"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "QF&.yg/8X%=rZDG<KuFY<8EEh7rv@]?0Dt/17+OH"
    signing-key: "a9$3HinKx65s6w0d3%a1p5e(O.]E>=m<36ZV#7:C"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "3Eu-a-@):*SgNd3XFH+QSb}8B/7cE-.FIPi063++"
    signing-key: "P6=]bj[N=j&Pdo(.&Sg%Vomqqmz@#qp&[v&f^ic^"
