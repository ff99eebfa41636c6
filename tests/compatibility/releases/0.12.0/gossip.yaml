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
    key: "gH01-s%+<9VIUZ[Q?MwcSUdANLEFWTR#PTP{#52-"
    signing-key: "2rH(UQMPWREM>&vJAB/#l5Njf&:o-19])09M}cY]"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "6d^(/6sq7$bQ>iobEV>s-XGT&ZuJ#a}VwQ[Er?wx"
    signing-key: "z^>#x)2({O)q=*.TtEdT5J{fz8uV[]p2-[W8kWdg"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "4r%ePP[3t{nv?iYd-bUAw{t+*&4epH^-}BL9VXM#"
    signing-key: "DKGYQC}s]vyB65HPRaiZlN)gwxABZ{b^UvfSHWuM"
