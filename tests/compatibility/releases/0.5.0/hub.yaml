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
    key: "<G74nsY%Pp8u!*JvuCX(v*Y9Cpubp{7RdQ=N0fu9"
    signing-key: "}O6GQf7Ys6J8%UtK?4f=:a!}ETreFP<.ScHbGb&G"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "Q-+t47*5BPwbHv))EK8j=MBJ[SX!42*LJY>1FnY%"
    signing-key: "m>+H%iEfg{r<)oF<PLY<dJv+Ci*Q7zzLmdexi<gH"
