#!/bin/sh
# How well compressed training does: each method trains a network 64-32-10 on 1500 handwritten digits at eight nodes and
# reads 297 that no node has seen. A line a method says how many it reads, how many its counterpart that sends everything
# does, and how many times fewer bits it sent; in brackets, what a reference implementation gets with the same settings.
# Methods whose noise takes longer to settle have more rounds, and so has their counterpart.
#
#     train-digits.sh [METHOD]...      these alone, such as: train-digits.sh clan signum-mv
#
# The status is 1 if one is more than a point below its counterpart. One digit is a third of a point, and seeds differ by
# more than one: SEEDS="1 2 3" takes the mean of runs with these. ROUNDS (1200) makes it shorter.
set -e
p2popt=${P2POPT:-p2popt}
once=${ROUNDS:-1200}
seeds=${SEEDS:-1}

# method, its counterpart, options, compressor, steps of its own a round (1/2: twice the rounds), reference: accuracy, times
# fewer bits up and down
methods() {
    cat <<END
sgd             sgd         sgd:lr=0.2                                  auto                       1 97.0 1    1
heavy-ball      heavy-ball  heavy-ball:lr=0.2                           auto                       1 97.0 1    1
nesterov        nesterov    nesterov:lr=0.2                             auto                       1 97.0 1    1
adam            adam        adam:lr=0.01                                auto                       1 98.3 1    1
amsgrad         amsgrad     amsgrad:lr=0.01                             auto                       1 97.0 1    1
adamw           adamw       adamw:lr=0.01                               auto                       1 97.6 1    1
lamb            lamb        lamb:lr=0.01                                auto                       1 98.7 1    1
lans            lans        lans:lr=0.01                                auto                       1 98.3 1    1
ef-sgd          sgd         sgd:lr=0.2,layers=no                        topk:k=2%                  1 97.0 41.4 1
comp-ams        amsgrad     comp-ams:lr=0.003                           auto                       1 97.6 57.9 1
sketched-ams    amsgrad     sketched-ams:lr=0.003,k=10%,rows=5,cols=200,hashes=fixed auto                       1 97.3 1.1  8.4
clan            lans        clan:lr=0.01                                auto                       1 97.6 57.9 57.9
clan-topk       lans        clan:lr=0.01                                topk:k=2%                  1 98.0 41.4 41.4
gmc             heavy-ball  gmc:lr=0.2,layers=no                        topk:k=2%                  1 96.3 41.4 1
gmc+            heavy-ball  gmc+:lr=0.1,layers=no                       randk:k=10%,shared=1,scale=0 1 96.6 10 1
def             heavy-ball  def:lr=0.2,layers=no                        randk:k=2%,shared=1,scale=0 1 97.0 49.2 1
def-a           heavy-ball  def-a:lr=0.2,layers=no                      randk:k=2%,shared=1,scale=0 1 97.0 49.2 1
dgc             heavy-ball  dgc:lr=0.2,k=2%,clip=5,warm=0               auto                       1 97.3 41.4 5.2
scalecom        heavy-ball  scalecom:lr=0.2,up=(clt:k=2%,beta=0.1)      auto                       1 95.6 47.2 47.2
adacomp         heavy-ball  adacomp:lr=0.2                              auto                       1 96.6 153  19.2
variance        heavy-ball  variance:lr=0.2                             auto                       1 97.6 41.4 5.2
3lc             heavy-ball  3lc:lr=0.2                                  auto                       1 97.0 92.5 73.5
terngrad        heavy-ball  terngrad:lr=0.2                             auto                       1 97.0 30.4 1
signsgd-mv      sgd         signsgd-mv:lr=0.003                         auto                       1 96.6 64   64
signum-mv       heavy-ball  signum-mv:lr=0.003                          auto                       1 97.0 64   64
onebit-sgd      sgd         onebit-sgd:lr=0.2                           auto                       1 97.0 10.3 10.3
onebit-adam     adam        onebit-adam:lr=0.01                         auto                       1 97.6 10.1 10.1
powersgd        heavy-ball  powersgd:lr=0.2                             powersgd:rank=2            1 96.6 7.6  7.6
powersgd+       heavy-ball  powersgd+:lr=0.2                            powersgd+:rank=2,tau=50    1 96.3 6.7  6.7
acpsgd          heavy-ball  acpsgd:lr=0.05                              acpsgd:rank=2,memory=own   1 97.0 13.4 13.4
greedylore      heavy-ball  greedylore:lr=0.05                          greedylore:rank=2,tau=50,memory=own 1 97.0 7.6 7.6
greedylore-adam adam        greedylore-adam:lr=0.01                     greedylore:rank=2,tau=50,memory=own 1 97.3 7.6 7.6
a2sgd           sgd         a2sgd:lr=0.5,sync=600                       auto                       1 95.0 1205 1205
fo-sgd          sgd         fo-sgd:lr=0.1                               auto                       1/2 95.6 37.1 37.1
rosdhb          sgd         rosdhb:lr=0.07,k=2%                         auto                       1/3 95.0 49.2 1
natural-sgd     sgd         natural-sgd:lr=0.2                          auto                       1 97.0 5.3  5.3
qallreduce      heavy-ball  qallreduce:lr=0.2                           auto                       1 96.3 12.7 8
qallreduce-ms   heavy-ball  qallreduce-ms:lr=0.2                        auto                       1 97.0 12.7 8
local-sgd       sgd         local-sgd:lr=0.2                            auto                       4 97.0 4    4
fedcom          sgd         fedcom:lr=0.2                               auto                       4 97.0 50.9 4
fedcomgate      sgd         fedcomgate:lr=0.2                           auto                       4 97.0 50.9 4
qsparse-local   sgd         qsparse-local:lr=0.2,layers=no              topk:k=2%                  4 97.0 166  4
scaffold        sgd         scaffold:lr=0.2                             auto                       4 97.0 2    2
scaffnew        sgd         scaffnew:lr=0.2                             auto                       1 97.0 4.8  4.8
choco-opt       heavy-ball  choco-opt:lr=0.2,gossip=0.05                topk:k=2%                  1 97.0 41.4 41.4
choco-adam      adam        choco-opt:lr=0.01,gossip=0.05,optimiser=adam topk:k=2%                 1 97.6 41.4 41.4
END
}

# train OPTIONS COMPRESSOR ROUNDS: percent read, and bits a node has sent
train() {
    options=$1 topology=star
    case $1 in scaffnew*) ;; *) options=$1,schedule=cosine,warmup=10,total=$3 ;; esac
    case $1 in choco*) topology=ring ;; esac
    for seed in $seeds; do
        "$p2popt" run --nodes 8 --transport sim --topology $topology --problem mlp:hidden=32 --data sample:digits \
            --shard shuffled:validation=297 --batch 16 --method "$options" --compressor "$2" --rounds "$3" \
            --seed "$seed" --report-every 0 --optimum none --json --quiet
    done | awk -F '[:,]' '/"validation_accuracy"/ { a += 100 * $2; n++ } /"bits_per_node"/ { b += $2 }
                          END { if (n == 0) exit 1; print a / n, b / n }'
}
options_of() { methods | awk -v name="$1" '$1 == name { print $3 }'; }

printf '%-16s %15s  %12s  %19s\n' method "held out" uncompressed "times fewer bits"
known=
status=0
while read -r name plain options compressor steps accuracy up down; do
    [ $# = 0 ] || case " $* " in *" $name "*) ;; *) continue ;; esac
    case $steps in 1/*) whole=$((once * ${steps#1/})) steps=1 ;; *) whole=$once ;; esac
    case $known in
    *" $plain-$whole="*) ;;
    *) known="$known $plain-$whole=$(train "$(options_of "$plain")" identity "$whole" | cut -d ' ' -f 1)" ;;
    esac
    counterpart=${known##* "$plain-$whole"=}
    # On the star seven nodes send up what the hub need not, and it alone sends down.
    trained=$(train "$options" "$compressor" $((whole / steps)))
    echo "$name $trained $accuracy $up $down ${counterpart%% *} $whole" |
        awk '{
            short = $2 < $7 - 1.02
            printf "%-16s %6.1f %% (%.1f)  %10.1f %%  %10.1f (%.1f)%s\n", $1, $2, $4, $7, \
                2410 * 64 * $8 / $3, 8 / (7 / $5 + 1 / $6), short ? "  more than a point below" : ""
            exit short
        }' || status=1
done <<END
$(methods)
END
exit $status
