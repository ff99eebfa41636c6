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

# The signed peer records that filled or emptied seats. See p2popt-membership(7).
cards: |
  c3626da61fbdc2a4cfdfa5af27cbd2c4a4ff16dca6acc2d76fc75dc9e9bdcddb11349fc9ef6d18bafb9014a96417f07ed6dc8f72aa6e856b1f9d5b56c39cb801 2 1 Ck2WwiRNf@CEF]b!^m.Vg%qV-D{7S783)klHMkH$ TsgF!rU-<-Xc-{QT9g%=@4(?7BelYri1Gh*tGtls tcp://127.253.0.1:5602 c
