# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
topology: "star"
method: "ef21"
search: 0
compressor: "topk:k=2"
problem: "logistic:lambda=0.1"
data: "csv:label=ill,missing=mean,scale=standard:table.csv"
batch: 4
seed: 7
connect-timeout: 14 d

# The nodes in rank order, starting from 0: the address on which each listens, and its public key.
nodes:
  - endpoint: "tcp://127.0.0.1:5600"
    key: "K9N*OED05jP:Z@gi6)&zsqf72dHzNKh.0r(EjD-<"
    signing-key: "9Rl-}*JU9mRW!1[&lw[)YAkO7oL9}0ZUn^%}Ye@E"
  - endpoint: "tcp://127.0.0.1:5601"
    key: ">@dM9Xk*Ap{+hE*-CX(iTh#UMR-x/JA4KU8S(6<f"
    signing-key: "nsWPeRTsOp@HMhi)iaq@D1DElBtSOWJY>p1%9VSv"
