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
    key: "JFClgvEG=MDQM*&7Dcet:[ct6iFPYGz3sGQpJ1?="
    signing-key: "MqH@ej[.:%NjDZukfwT@3w*}Qq^P$[&)]*+o.jUD"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "VBWAq][MbYg9L^MTkK4wugxTU^iXEY/oYu^KucIM"
    signing-key: "uh[O4ka4m8D/Xx7ihmt/5WJ=(k7XlCqucVW5IUh0"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "!1sm}p>MTx(E5HGuegzon8^=<kE9gD?G4wX]psC]"
    signing-key: ")!RgD@t$TiWCRZ)iJKas<0s8{kd6u<YCLrP&NwNA"
