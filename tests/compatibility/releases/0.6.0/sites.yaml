# A swarm of p2popt. p2popt-swarm(5) explains these keys, and has the defaults of the others.
topology: "ring"
method: "acold"
compressor: "qinf:bits=4"
problem: "logistic"
data: "csv:label=ill,missing=drop,scale=standard:table.csv"
shard: "own"
connect-timeout: 14 d

# The nodes in the order of their numbers, from 0: where each listens, and its public key.
nodes:
  - endpoint: "tcp://127.0.0.1:5600"
    key: "cS&O.[i1c9GCOs#[Wb#E@nNi-/of}HleYv$CR5eK"
    signing-key: "%i&IK6G#n9*3b3BB?DIkq5^&]mbzIkk:8r7O/e1G"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "NL<:(/]%^&a9S#YuR)4a6@z?7:j4sW89^f{M0@}}"
    signing-key: "l]9!ljW[}V=g1(COLqQ?ijT}i7f<B]4@hL8ITetm"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "fq<335hy5N}FBL3KmEOaIeW)2Po&5?wYXz}v#^vg"
    signing-key: "NT@S3N8DXTg094=mc?t.K0.eYP*h{W*}t[+/h9^F"
