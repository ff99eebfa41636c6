# A swarm of p2popt. p2popt-swarm(5) explains these keys, and has the defaults of the others.
topology: "ring"
method: "acold"
compressor: "qinf:bits=4"
problem: "logistic"
data: "csv:label=ill,na=auto,missing=drop,scale=standard:table.csv"
shard: "own"
connect-timeout: 14 d

# The columns that the table of each site must have.
columns: |2
  text ill
  class no
  class yes
  number age
  number dose
  text ward

# The nodes in the order of their numbers, from 0: where each listens, and its public key.
nodes:
  - endpoint: "tcp://127.0.0.1:5600"
    key: "5e.hMIUx<wUcLfq*)l{ZV:IHP.yU&6vo8E:[Tp:)"
    signing-key: "0.dwRI-xf#)zJ>bd6UB4*+Lmxp#L-PLz}sl-?^XO"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "^X#nBeptsM]/4=tm3g8?}!1(Dpteim($Ll4wFsID"
    signing-key: "ic*)y]]Guo3jWzP-G8O$DbnNQex2(ixkW8]BME>v"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "18Gm3x[CojeQ=gVSkKnv7i9Dj{SLa/8DJ$]DI{(J"
    signing-key: "/&odOS2-D*g@l:LFy3>+qxuYh5W]$YR}cV&tE#-Q"
