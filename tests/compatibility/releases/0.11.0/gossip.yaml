# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
topology: "path"
method: "cold"
search: 0
compressor: "qinf:bits=4"
problem: "logistic:lambda=0.1"
data: "csv:label=ill,missing=mean,scale=standard:table.csv"
connect-timeout: 14 d

# The nodes in rank order, starting from 0: the address on which each listens, and its public key.
nodes:
  - endpoint: "tcp://127.0.0.1:5600"
    key: "(U(yN4nC#G)ka#WQvPP)vMPJI^z{{+]&{Vr=&Q(}"
    signing-key: "2y{}a>#@nt>UB).n*SwpqD6r/>ELc{rcYh1@LxKQ"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "Yc@&<mq=SaLeI.Pz9:!jVF7Ij:wwT+BZNtR-%3S0"
    signing-key: "PI4-o/@^2r0^MrIg3tCfBlOj:yqc*b.l1D1U0d+G"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "{Yg81MCa]V}HsShBKxX6:7@d=B/-0?<VhWxFz?Ly"
    signing-key: "+]jwE8f[@Ux-6=^lt$Rihj&B4rQtt(+Z})4I{x1E"
