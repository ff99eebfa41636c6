# A swarm of p2popt. p2popt-swarm(5) explains these keys, and has the defaults of the others.
method: "byz-ef21"
tolerate: 1
problem: "logistic:lambda=0.1"
data: "csv:label=ill,missing=mean,scale=standard:table.csv"
patience: "never"
connect-timeout: 14 d

# The nodes in the order of their numbers, from 0: where each listens, and its public key.
nodes:
  - endpoint: "tcp://127.0.0.1:5600"
    key: "A<!QIxVRZ6ZxtRKi->&P1]%fB5NM1C[yoLa@A&&i"
    signing-key: ".idAyFXxf7&2:{/jt]S93Zi1>H$#^{Mw++i:u70@"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "66q9tZo2NSjlF[(gb!Zt3=DQyG3Gl>)BxC&lD=(E"
    signing-key: "dn}THKpuL{!wXfXbq^8=*2DQNI12-}?^VVJLz<J["
  - endpoint: "tcp://127.0.0.1:5602"
    key: "6UzacuR$a^fF%0EEG#iel([%b1Lrd[+h>.-Y$Li."
    signing-key: "q{EF{d6hvuMvcyyhGS.lzHX$^<3Uz^9SMhZ.8D@U"
  - endpoint: "tcp://127.0.0.1:5603"
    key: "R*+w(lyaI9D6CnIUS1W4G(2$yh^Y+hrZf6KHv>DU"
    signing-key: "KhRHn8XR+z{Yto}trg6(E5pgJ8pv5QTW1@yEJ#fS"
