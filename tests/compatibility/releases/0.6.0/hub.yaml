# A swarm of p2popt. p2popt-swarm(5) explains these keys, and has the defaults of the others.
topology: "star"
method: "ef21"
search: 0
compressor: "topk:k=2"
problem: "logistic:lambda=0.1"
data: "csv:label=ill,missing=mean,scale=standard:table.csv"
batch: 4
seed: 7
connect-timeout: 14 d

# The nodes in the order of their numbers, from 0: where each listens, and its public key.
nodes:
  - endpoint: "tcp://127.0.0.1:5600"
    key: "CS.XvTJ7$mVFA{9KXjGozdF/E:R^:Y1B=5t+(Wc3"
    signing-key: "1(rPMaCm{o.(q.Qb$kdW8lZY$vu2]jeJr.]U0=Ds"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "Iqo0to+i0&F!v59&xx7f&1rWiIhIt!.[Xn{EIRbW"
    signing-key: "z-hh3i=16%>3sDC21jN9^!}iq7-0k9j)%h/c/R=6"
