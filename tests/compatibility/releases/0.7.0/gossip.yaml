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
    key: "TT.ybp1Ea]l3xBW@*Pe)s1eF5+L^sYp2$cf*9pPv"
    signing-key: "0jM7t6=zJWhLeUYbKhdwHhQorK9LM7ZBG}yd8z*u"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "{:s/xun}3^{W[byY<VpYZYjv355A%Onr^3=ljZy<"
    signing-key: "dvYI/uPJLGGEb=a4}$3qY%=V}^ZGF0Qwl3bs-$6y"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "8?piw[7qQdLa8mhIg)Y}/7r.m1p/^-wk*O+YN2=w"
    signing-key: "d<TVDGUI/9pL1BQ@-iu)KRadT({:B<P.B&6>?d)1"
