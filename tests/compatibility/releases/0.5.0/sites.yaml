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
    key: "t79Gm[wisGg9BL:4L-{<sMkNgP3:FKBanH$ir.(/"
    signing-key: "Eo%O5{Cz]6dnJ]%dm3sls<b9t@}JDapBywoh@G*3"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "XglJ[6U:LL9!aro^iMoBHdAa!=r$}$L[zKG^.B{8"
    signing-key: "!gc*xw]*gfRqWKviCg1N??NMc6jGjw(ylU]PndpV"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "0+$DCDDM^&VFUOK/FOzF3QK*72*!r]FydsBp.:(M"
    signing-key: "PXz#Xt&/P[M.J&N*YW^?tW#I(g7{I#[tIDf}B!.$"
