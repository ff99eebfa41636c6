# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
topology: "ring"
method: "acold"
compressor: "qinf:bits=4"
problem: "logistic"
data: "csv:label=ill,na=auto,missing=drop,scale=standard:table.csv"
shard: "own"
connect-timeout: 14 d

# The columns that each site's data set must contain.
columns: |2
  text ill
  class no
  class yes
  number age
  number dose
  text ward

# The nodes in rank order, starting from 0: the address on which each listens, and its public key.
nodes:
  - endpoint: "tcp://127.0.0.1:5600"
    key: "4)o0fj%W0^CkYK)qr9/wC16Zv/d}*crzBr@phVdG"
    signing-key: "vujAtnO!q*PF}Kad3UIijZw3o=Hd#L>z=cwFyBTa"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "du&jM[GTUDr]ofEu-GXTz[*%C82lQxzESH(fkqW>"
    signing-key: "sF2u>su]7Bi0DHIu?J9$MxwaBubl79ISq.$B8<02"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "2H}eToSe>6KM1EJh19$6}mV58mGrreX3kSY}X9*U"
    signing-key: "T4jSYL{GH/gRaW[AEMV%bSX!!JI-MAyMVFz^Vv@c"
