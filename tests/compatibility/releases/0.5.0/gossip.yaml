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
    key: "}LyWzs2t<>gsA/+2Zn?]?m$>8bX6FBAI>&#>j2e)"
    signing-key: "(D[uL=Ed+aRkLC5F{*tHpP{EP?dhUMvkYwG}ZUO/"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "KyQ9#H}bQ/&$}XA4yZ=*zy.:>OeD[@.-Chx&)7y5"
    signing-key: "rr&^*C?*Ny1z]FXkOoPP+o[2=0.}CzQ{BH+3cUK["
  - endpoint: "tcp://127.0.0.1:5602"
    key: "T@C-BP/O!<=MvF}Qbss{P+O8YdWl}2h6z-i1fkcj"
    signing-key: "S2o&v)qP]El%X^<]Z!7x7YoyrcURk#vNpDQb4wr%"
