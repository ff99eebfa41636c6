# A swarm of p2popt. p2popt-swarm(5) explains these keys, and has the defaults of the others.
topology: "star"
method: "ef21"
search: 0
compressor: "topk:k=2"
problem: "logistic:lambda=0.1"
data: "csv:label=ill,missing=mean,scale=standard:table.csv"
batch: 4
seed: 7
connect-timeout: 14 d

# The nodes in the order of their numbers, from 0: where each listens, and its public key.
nodes:
  - endpoint: "tcp://127.0.0.1:5600"
    key: "?Y6q$G5nLR2zo=42#vS}jiRn!QxC$B!HI[509I=!"
    signing-key: "O0rhGwzXx?YQ=S*CLxxHzoh+{+mVLJ13jRqz5<(f"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "?]7z8V-a8$(G[bYe&GDblhG6x?f%0NFtOgPyw)6u"
    signing-key: "0Eo-0w86a(X)&vlc:((]32aC7(eC@F]sioK-*uEB"
