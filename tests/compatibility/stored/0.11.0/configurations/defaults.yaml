# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
connect-timeout: 60 s

# The nodes in rank order, starting from 0: the address on which each listens, and its public key.
nodes:
  - endpoint: "tcp://127.0.0.1:5600"
  - endpoint: "tcp://127.0.0.1:5601"
  - endpoint: "tcp://127.0.0.1:5602"
  - endpoint: "tcp://127.0.0.1:5603"
