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
    key: "we]lh:03EzCKuqIpTcPUd(0!P2{Dr.E{tQN]mHan"
    signing-key: "cOB#cD9tH#jKDI?rSYts.p+72E+-B(cVfIDm]nrU"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "*ZGF:t[QE30z+mdM$lZv9<JO3(%hi0!&/x-17?Ht"
    signing-key: "V+9bDY$^=PjvzOFl^Ebiz0CuQQ@dFB(pUar6#IpC"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "*)=d6%mZ9gng^4GJPRo62:p?dJ>D=-<kz:T?u}:["
    signing-key: "5SXyJZuxykwH2IbG9EidPWh.(9J/AWQ6[VlvM8c="
