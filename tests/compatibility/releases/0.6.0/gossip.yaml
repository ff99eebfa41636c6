# A swarm of p2popt. p2popt-swarm(5) explains these keys, and has the defaults of the others.
topology: "path"
method: "cold"
search: 0
compressor: "qinf:bits=4"
problem: "logistic:lambda=0.1"
data: "csv:label=ill,missing=mean,scale=standard:table.csv"
connect-timeout: 14 d

# The nodes in the order of their numbers, from 0: where each listens, and its public key.
nodes:
  - endpoint: "tcp://127.0.0.1:5600"
    key: "XDYBil<55MiNh&{r<^7x3cj)B-OTjomVY:q{%=UL"
    signing-key: "QH6Xgz#n&@j0k6[ue0e3-qM4r).f+nj1ybCuLZc5"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "CfbaY/o$#9f?mSb3&BcxyqykC@ec5&J^{z(.Q3?o"
    signing-key: "@/Uv]If}9wWv9k/h/2=HYeaE>k<bIg>:]Q7eYJ3D"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "}l1u:D6UO%:qek1?Zpx&>yxzxThexnT4z1lk>8S>"
    signing-key: "265bvwJSP:BPAWxdynDl:>=xr(b(F{l{z>bAL-w}"
