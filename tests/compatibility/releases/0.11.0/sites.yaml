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
    key: "TL7ql?pEud=d7C=pERs2+kd8v(h#XH3^-/Oz[)&7"
    signing-key: "*$ZI#:-S8Pvvd!!-O^l}/LY0qTwei<JI?RYnkvPq"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "5v09!N9jygHkB%GoH^KO&])I6I!tl)0l2.o4T#h]"
    signing-key: "fBMWT.4LEAcXO=(<Q>-p=Kzm&P>]kHto4@.P37Vs"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "BiKdh6W4aRpS^.]!3/ZdaI}I.oC64ULD7*sjwBV."
    signing-key: "NR$fr!D7u8&tt?fmn/1$*l*gjQ<f4i[RiBRhnJ=u"
