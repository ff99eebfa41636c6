# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
topology: "ring"
method: "acold"
compressor: "qinf"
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
    key: "=$lfr{$D%91Y}=+Qh=5}w%P!&KfX+}:/@!HC$tRW"
    signing-key: "5n8{X(xyMwh2oO5.!J%2v2]@)t!LiSei/8nmes(2"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "KcHg}lpG)HIz(5&Y[Wk<dK?PB2lI(vV??)5p0KCi"
    signing-key: "mH)/z0xTHqs/0spfqjV!cdCMazdG>Q].x1Qy@Lfz"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "C9y#%*Tw%]^qE:a4XO7G<4Syi*2l!+9hWkpE[J^Q"
    signing-key: "y4<wD{UtvOPz2Ys6ZsL9)u!ASl=c@Yin=3D.y5pb"
