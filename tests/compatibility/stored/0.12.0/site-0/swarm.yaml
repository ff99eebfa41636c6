# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
format: 2
topology: "complete"
method: "acold"
compressor: "qinf"
problem: "least-squares"
data: "csv:label=y,na=auto,missing=drop,scale=standard:site-0.csv"
shard: "own"
rounds: unlimited
connect-timeout: 14 d
max-nodes: 3
admission-key: "@SfFZ>W@:U9Pt15fpY&.8-#ipu^<>7qZMV2cRB-! d7bc962d4cd35686c88200d1"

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
    key: "z>1zmulUq3SRNx&f}@d}ZSCU{FI(8)BD*I-4&<ag"
    signing-key: "@SfFZ>W@:U9Pt15fpY&.8-#ipu^<>7qZMV2cRB-!"
  - name: "b"
    endpoint: "tcp://127.253.0.1:5601"
    key: "G=/.6M^&tZ1Qp<Y*4x0CnSf*x-1.*$apYN*i1p1h"
    signing-key: "(@uVECn<wRRI0iOw-aw5WVUT/Wl*}b:*+fb}p[k%"
