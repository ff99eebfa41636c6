# A swarm of p2popt. p2popt-swarm(5) explains these keys, and has the defaults of the others.
topology: "ring"
method: "acold"
compressor: "qinf:bits=4"
part: 1 kB
problem: "logistic:lambda=0.1"
data: "csv:label=ill,missing=mean,scale=standard:table.csv"
rounds: 300
patience: "50ms"
round-timeout-most: 90 s
connect-timeout: 14 d

# The nodes in the order of their numbers, from 0: where each listens, and its public key.
nodes:
  - endpoint: "tcp://127.0.0.1:5600"
    key: "R+Xk$}=<pfP^v?#!(]}vNq}9D7PF5dof(+}O:n9l"
    signing-key: "i}7nhHvC(nqwPPV4ht<5(jz+aNhkE(E+s=78TH=:"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "dIr53lmGFaR>P=1tU2}V<mh5Pk&iBtYZm!{p=zSH"
    signing-key: "M)BO=azp3f60&64+t!6td6O^jWI+McuhP=!oM2We"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "{C55lVVq11Pp^&sIQK<<31QQjYr6y1eT2K04-386"
    signing-key: "qxbu%3y1PUwe(yoPmW4(]6)IJih&}vjx]m6fPh+S"
  - endpoint: "tcp://127.0.0.1:5603"
    key: "EvqV(u)o4L^zO2y@6.l(*Rwg*^H#]J?Z:pvOSZX$"
    signing-key: "!2Fj/t>]-L=+co$?:SEgU<IzbptDP)!#Yp!Il!.$"
