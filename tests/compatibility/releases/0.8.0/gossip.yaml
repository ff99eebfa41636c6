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
    key: "E$Xuqi)e2Jz6Z*G[&%($1EF8%zv@u-kkcO&BGWh!"
    signing-key: "8+wGmaSBmS3L7e-4pvLm(jxm#V2v=rwNQuXwT>[v"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "hCZHAToo%hR{vB@zo2M-8Z!wT6rt44a[&%l^sNDc"
    signing-key: "XH?A9vl]vKT7k01VMBf1?h[>*}#EY]>kq^7W7n@s"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "zG&dm[e)dQupajf:3jZl96&Yf5@O8uDA?B/1?NFt"
    signing-key: "y&AQAndD^H&[.]r4%^49YfQgxamy)dD]*{3ocw=v"
