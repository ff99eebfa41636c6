# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
format: 2
topology: "complete"
method: "acold"
compressor: "qinf"
problem: "least-squares"
data: "csv:label=y,na=auto,missing=drop,scale=standard:site-0.csv"
shard: "own"
rounds: unlimited
connect-timeout: 14 d
max-nodes: 3
admission-key: "NFuQo2%d.rge<@tHe4ku@cb!FzZ8waOQ+mf(GM60 ac8560f8f7af1d0d9b399ee3"

# The columns that each site's data set must contain.
columns: |2
  number y
  number x0
  number x1
  number x2
  number x3

# The nodes in rank order, starting from 0: the address on which each listens, and its public key.
nodes:
  - name: "a"
    endpoint: "tcp://127.253.0.1:5600"
    key: "aKanjkxcZ5u]S:Pe/a4?BYt{@+T)g].i>B?8@]Y:"
    signing-key: "NFuQo2%d.rge<@tHe4ku@cb!FzZ8waOQ+mf(GM60"
  - name: "b"
    endpoint: "tcp://127.253.0.1:5601"
    key: "rhop3@Gja-/OBNWdwgHNTF:L%l%TSsKWds}nKF[9"
    signing-key: "u&V%%5z9%%yz{CLX2d)+F))yQ@Xa6QRJ/j!q#yX@"
