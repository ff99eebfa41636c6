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
    key: "oKldZ4A4=DM^%=m6yrcKr&DJ0mli%U=:XZz8qxxQ"
    signing-key: ")GKHeZo6>z&W0E(SJ?U?87!1)?P7<Nh.6%T4h}1Z"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "*d?5t-99yLZ9#yab>2NurhtpVls&R#-Kj($m=zPv"
    signing-key: "?1BKNYQueVd2cKezzpVYoFpM)rB89?Q-3?n81h<%"
  - endpoint: "tcp://127.0.0.1:5602"
    key: ")anPgs#beJ!8&yjgr1g*Wz9>WN+9/?N?+]6(zLy3"
    signing-key: "uURm/Swppf3dxv(2(u{r/Tw)D?+Hg[1gFyN?9w%^"
