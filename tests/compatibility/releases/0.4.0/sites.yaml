# A swarm of p2popt. p2popt-swarm(5) explains these keys, and has the defaults of the others.
topology: "complete"
method: "proximal-newton"
problem: "logistic"
data: "csv:label=ill,missing=drop,scale=standard:table.csv"
shard: "own"
connect-timeout: 14 d
report-every: 1

# The nodes in the order of their numbers, from 0: where each listens, and its public key.
nodes:
  - endpoint: "tcp://127.0.0.1:5600"
    key: "q6ni+lanzCKLYVjIE)^X!KrX=:&iLL3p8{H0>=X:"
    signing-key: ">+)d:+tGY$c#1v?Tl$vbFob^O]:Fx]N)h^.4krX8"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "g/Ohp[u)es-+Gbr+^Uabv50C-DeRp{YF*#0b)jM5"
    signing-key: "2]:IHWd:3Lg{BQxc*22/@o*[qoyf729yBy=Gbau9"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "3Gs2ZVwA:LV2qRD.VrtTwSk8yNJ[r3c^])fq6vw6"
    signing-key: "!]qO@!hmyru?CBnX0{U#K7Wpk?([hIsNX#DZQQ[%"
