# A swarm of p2popt. p2popt-swarm(5) explains these keys, and has the defaults of the others.
topology: "ring"
method: "acold"
compressor: "qinf:bits=4"
problem: "logistic"
data: "csv:label=ill,missing=drop,scale=standard:table.csv"
shard: "own"
connect-timeout: 14 d

# The nodes in the order of their numbers, from 0: where each listens, and its public key.
nodes:
  - endpoint: "tcp://127.0.0.1:5600"
    key: "Pmy@>(d1m+KR}S6{HurK7hHo)GQbTIl>*s]HE0a>"
    signing-key: "nbtBM1{5Klfrxih2wPC<R.<es02Fsv<A&!<nlJOr"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "bElh4l)BaNkvk6[U<[?BD<Af#9TymS(T.!iIf:j#"
    signing-key: "JoqLV>4@&]KN@8OJial2qZzi@.+I]MOw^gjS^}1*"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "s&aylS7.almQVGbOQMpn4mEfV.-PoiG*PDFO}7SR"
    signing-key: "@+]$33y[)q.Yj09Q{GCnR1esQ/7fatm%dL.OZS}<"
