# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
format: 2
topology: "star"
method: "ef21"
search: 0
compressor: "topk:k=2"
problem: "logistic:lambda=0.1"
data: "csv:label=ill,missing=mean,scale=standard:table.csv"
batch: 4
seed: 7
connect-timeout: 14 d

# The nodes in rank order, starting from 0: the address on which each listens, and its public key.
nodes:
  - endpoint: "tcp://127.0.0.1:5600"
    key: "8ngpH?rFb$n59At[ShCzRgzqS+<Hy#D/8cZHKF5S"
    signing-key: "BmG>lvBL-37&B%va)AgZ0akgv8I!T?KvQ8HB}1ye"
  - endpoint: "tcp://127.0.0.1:5601"
    key: "cutbea:@&WU2/WjN]765bYjITsY*O^gP[3xWCS}Z"
    signing-key: "mhsnXQ%1XC?*NClWZOwKY#@2tJl>f3n).51ND@k7"
