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
admission-key: ":UA^P&3>U}bEGlV&X1i*^r>r(4w]n9a@l?It#[Eg 057c5de6d81c48160b39c6c7"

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
    key: "V3H1+/{YEG5bHpxP6XdY^vT1T(/3H(eIy}?WZ&5z"
    signing-key: ":UA^P&3>U}bEGlV&X1i*^r>r(4w]n9a@l?It#[Eg"
  - name: "b"
    endpoint: "tcp://127.253.0.1:5601"
    key: "2rfm](Z1rDXFOvaIV9%=a?z4RT6^CcICRYXDvz}{"
    signing-key: "/ot]zx6D5lR5C(l+xa7*DG>8q1#R>KYXjR::cH@Z"

# The signed peer records that filled or emptied seats. See p2popt-membership(7).
cards: |
  964df33f0004c6e0aa65d0c1deea29655904bb3cbbc9f71f92db7a9ba38cb6a416d28581c605706a0f2d2bff0cc2cb055d8788d924d92cce96aa6f950c249b00 2 1 DmusjG6l85t/T=bcb@{KQ*6Fm4ZrP.88VXHppF!> PqT[7*=ZgY}p[7Pu]Ht4Lc([sF5pAA-M[=osJ[ju tcp://127.253.0.1:5602 c
