# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
round-duration: 2 s
aggregator: "median"
max-byzantine: 1
site-rows: "1,2,3,4"
allow-unprotected-variables: 1
channel: "awgn:power=50"
connect-timeout: 60 s

# The nodes in rank order, starting from 0: the address on which each listens, and its public key.
nodes:
  - endpoint: "tcp://127.0.0.1:5600"
  - endpoint: "tcp://127.0.0.1:5601"
  - endpoint: "tcp://127.0.0.1:5602"
  - endpoint: "tcp://127.0.0.1:5603"
