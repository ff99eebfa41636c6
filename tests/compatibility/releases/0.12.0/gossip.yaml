# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
format: 2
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
    key: "gGwjLN=Pt0pX%gUm4eh=B4QC#Sk2]XBW%#.nNlpO"
    signing-key: "{$+/-D>irJUGarQ>d6(WiwC]m=a-vyZvlU2^cDj{"
  - endpoint: "tcp://127.0.0.1:5601"
    key: ":&tw#ag^3q21%oqNkXV*K@NP@<r{(1bUr5&j(XL0"
    signing-key: "@pvGC{fW4&6UCYQ4zLg#(%</PC]J{dB1eGE&}dsV"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "+<AoeWQb7kUHXB-LbXU3O]6Uj{yg7+VM/{!KTnE@"
    signing-key: "WvD{q87Gh:bWIDBWh=rg[kt++OLlQj%1UPcCd.:P"
