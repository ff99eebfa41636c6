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
    key: "UYuHQZKt06&L=<Xs}@NOSmY=wo$rB)3u1nzQqo.r"
    signing-key: "amLf{2?8qDeCj$]I8Q@lyu{H)IyZ=5Q*/G<e#rwv"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "L-%pPhj*BxucdMz!Ed:J>[mCLln2tuC>IN-?(%*w"
    signing-key: "MXed?3D{K6[a$1N=QZOwyFI<FcfkP%)wS3(l#s/1"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "FyK&+]e#GVPqt1OhNYW7N/%y[TnONH5UW9L+dbl2"
    signing-key: "^A{X5aCap1k+TcN]N<PNvZ^M^.q:O+.rIFT.{?{x"
