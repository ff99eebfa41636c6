# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
format: 2
topology: "complete"
method: "gossip-lbfgs"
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
    key: "F+m(13hC$3y5U4Ks+(S8WrEi7d$m<VY9fLRMt&76"
    signing-key: "atn}7uryr/@R3*KCA<eI54Cx-W@Gd3?KYw+B@{&r"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "tgxtRtERxoS3WmZXDDn88tl6I:p[fe*^pqdHh3P+"
    signing-key: "H]bXkJTu+qUwxlFiw@(H!<zFx1VQY$Q&:zH[@lAz"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "xX5Jvj7HRX]HAADJC-[}?K&&@<Xn{ZUHrWtrgp2["
    signing-key: "G!P$]TolEGo5Tx=+[i#Sh-d.mE5&:N6K8XtFl(Na"
