# A swarm of p2popt. p2popt-swarm(5) explains these keys, and has the defaults of the others.
topology: "path"
method: "cold"
search: 0
compressor: "qinf:bits=4"
problem: "logistic:lambda=0.1"
data: "csv:label=ill,missing=mean,scale=standard:table.csv"
connect-timeout: 14 d

# The nodes in the order of their numbers, from 0: where each listens, and its public key.
nodes:
  - endpoint: "tcp://127.0.0.1:5600"
    key: "]MDS]q[p7D/n)6TRJiF$&gxfEVX{]l5m<%!F3fXS"
    signing-key: "}2KHJVot:j33l.e2jmtP2i7zm*zk+r<qK3x)]RB}"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "-^^C{&)qCx{i6k5YlcD.-YieW:+?KFx&Sy)?l}#z"
    signing-key: ":3Uw*B4jb2[vJIgWs5+st1opv]7D)Nus]Q69G2}$"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "OS?zj(Oh][ZvjZL2kL%*YA}Z9]%>$ROArJ^>6OmP"
    signing-key: "zukLPDAGwG0$^:$5=><^[X1nN5#+Iq9wQ@po.NvF"
