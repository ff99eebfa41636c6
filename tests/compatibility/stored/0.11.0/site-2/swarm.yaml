# A p2popt swarm configuration. p2popt-swarm(5) explains these settings and lists the defaults of the others.
topology: "complete"
method: "acold"
compressor: "qinf"
problem: "least-squares"
data: "csv:label=y,na=auto,missing=drop,scale=standard:site-2.csv"
shard: "own"
rounds: unlimited
connect-timeout: 14 d
max-nodes: 3
admission-key: "grmQeg)FYHfG^l-KB#?uGGUHK7LZt{1npOm{=!jW c9180f27a2c3973b10b075d6"

# The columns that each site's data set must contain.
columns: |2
  number y
  number x0
  number x1
  number x2
  number x3

# The nodes in rank order, starting from 0: the address on which each listens, and its public key.
nodes:
  - name: "a"
    endpoint: "tcp://127.253.0.1:5600"
    key: "Sliyzx9&RkCV)ji*z+<+SV8/{>i=^7/$R-VgH?{C"
    signing-key: "grmQeg)FYHfG^l-KB#?uGGUHK7LZt{1npOm{=!jW"
  - name: "b"
    endpoint: "tcp://127.253.0.1:5601"
    key: "8ZaAWpA>YvjEHV>}c7t:D17RZaNoMJu$$Z^dO7]("
    signing-key: "PaJiWgh)>?kMTUY:wi{g*VX{1v8mV]&>kvY^}cpX"

# The signed peer records that filled or emptied seats. See p2popt-membership(7).
cards: |
  2fd328440411f84581f35f4285b0a9539904f3e4f2d7997d89ea4d986b79023fff69288b9151193697663de931ad6f247b1ca747578698702236d088c2c4d30c 2 1 Kq%DIhrA:wat*AOZQ=/m=C:Blh{#)OZxhi$E2JBR lqBHzEpxC&.f}S/ZbkX:aNR!x*SYqT4zlbIug8jQ tcp://127.253.0.1:5602 c
