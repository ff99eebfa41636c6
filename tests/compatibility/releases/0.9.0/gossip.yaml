# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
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
    key: "haJzF>Gc9a4:z^Qea*qIoTvk/pWEAByJT/-<O5V+"
    signing-key: "Smd^1i[b/bQGxxfi2&4JbJyuae2B%U>$ddw[Y{T8"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "7D^TV7QGsA9)JYqJ=TF8YPqLceJ=h*D$N?79gE(]"
    signing-key: "2Gx$EhCiP1pr%)9c$3rO6+JT6/](IfJs{e{v&)%Y"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "yjM)[}Rn5Vxv#3x7]2OzMPzO#=Gnc92i9SpQ(Q3f"
    signing-key: "^x(LBKwXJMDyU+[uk]zFyJ-SFPZ{.mGV)Wf}m2MO"
