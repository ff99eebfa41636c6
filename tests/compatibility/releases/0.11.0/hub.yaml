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
    key: "s]+<J34:Zt>s8w/TZfXIYtHjZ7q9q6Gp.EWkE^st"
    signing-key: "^W8-(a$4Y$1ES#qMn?*IsO9{FwOmtO{oxkZJvT$}"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "acyxZ?AB1w?Bl0$}1*ntduG48nd760O4NBCj2>/p"
    signing-key: "l*l!au9xR4)+NH(Pb-vFw^LU)CyQDlh#Lt>o8}i^"
