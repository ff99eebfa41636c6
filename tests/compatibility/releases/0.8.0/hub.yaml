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
    key: "DP:8i&.)2hl4(J9X^>a^gQ$suTA.yCp>UtF1j5!L"
    signing-key: ".!oOU6P&@6MC/SQDY.B-&RcDJvla%kUWBWM[)[Hl"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "%6RO>}2r5cf7U+)[ioAH}&Y$OGyKl8+GNSl{^kX}"
    signing-key: "x+sI}&4D9Bv+buF]d7CN{kG68oTSn@GA+VlpYt$@"
