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
    key: "F@Z[I(TgnH^].=F=ktB[3K7.p1*r=n8bpZk:ZwL0"
    signing-key: "6OD>IW1I@w{HTN5(pb<Kh1L+v920*7ep-2Pssya{"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "[JQ)eE$)RIJe<GXkr8[e?oaC8+7(W4U}I/HEPE<l"
    signing-key: "foS(&T1cs=OBJBGaexr[Dzm(sAhQ!(mtW>HT<A9}"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "xw)Zdu>8ua/A^#:+Yf-aH!OmPLdfmE4m=1aY$KZ!"
    signing-key: "AeusizmUPynjX6Q=gp(O-U.RTZ8#Z}7O%FO5JY&b"
