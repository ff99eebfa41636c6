# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
format: 2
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
    key: "FBkb*z<%9HVMzL3jVpJKzsCNMh8%bI=*qzfLWMTg"
    signing-key: "OxNx-[a7MgT8+<0XS}?q^+t[Y:VK&A>5&md+e7N@"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "/X[}wQUqIibhyNQN-?I%gp[-<>$uwY8M2!@T.*l-"
    signing-key: "*izIC6f4ARE4diG=.xz]6?Cj)ugFMc^MsH%U<KMS"
