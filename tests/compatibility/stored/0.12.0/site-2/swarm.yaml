# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
format: 2
topology: "complete"
method: "acold"
compressor: "qinf"
problem: "least-squares"
data: "csv:label=y,na=auto,missing=drop,scale=standard:site-2.csv"
shard: "own"
rounds: unlimited
connect-timeout: 14 d
max-nodes: 3
admission-key: "M.d31^juPpW74nu=*wO3RV$G2)Su-36#ou{AN<.l 4eb27871078f8d7c92553efb"

# The columns that each site's data set must contain.
columns: |2
  number y
  number x0
  number x1
  number x2
  number x3

# The nodes in rank order, starting from 0: the address on which each listens, and its public key.
nodes:
  - name: "a"
    endpoint: "tcp://127.253.0.1:5600"
    key: "yWlNVKhDECd#A/0Ax1Y]>eMY6?W9f+ca}ShYc8My"
    signing-key: "M.d31^juPpW74nu=*wO3RV$G2)Su-36#ou{AN<.l"
  - name: "b"
    endpoint: "tcp://127.253.0.1:5601"
    key: "cEt)WhMCCTOe1vDJeN9xct>kRNRK-W>U[o:J)S[="
    signing-key: "HHui1dZ*j&:GZ04Rubm{c:N4Il{[sk1}7JbA7ZKF"

# The signed peer records that filled or emptied seats. See p2popt-membership(7).
cards: |
  fcb1c655a84905d4e0f5d9b801e498de9c152e3324f80fe106b051eea2e3717065cff087ff25c120f6ea2a96308dab8593df95d1a3feadc80a65b8661fe48e04 2 1 ?Ft*D9eVo.Oqc6Sp88[79J%Wy4ey*9WA{#{5DHGF LVM)!A@&EjG</P<ZUsjA4WPq!+=ffoZw*mLR#Q&^ tcp://127.253.0.1:5602 c
