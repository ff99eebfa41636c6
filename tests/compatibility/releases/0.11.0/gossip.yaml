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
    key: "fFcO<QM}qr.I1CKPJ&MVzU+GR![Zehnrpef}MKZ2"
    signing-key: "eFbP/.r$Wz]8.?::wQ7GqF*S+i9JlvlFe1okp$Vx"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "UMNcNT*SVqy5AHGQriIG}Bk@rU59cA1*qenxxySD"
    signing-key: ".h@Wf?6QtV^g{wAr9D>N.?F9Z1kBT&v6lmP)Z<&4"
  - endpoint: "tcp://127.0.0.1:5602"
    key: "RfyI$.1<dCvQo.?n[hWRM6VE0df7BZZRWw}*}Y)G"
    signing-key: ")Py@qtCCA53!suZ!t27mGiT$OY5]Xmb84c8aulmy"
