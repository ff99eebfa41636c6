#!/bin/sh
# The author of a configuration cannot get past a site's consent and limits by declaring its file to be shared, or by
# naming a file in an option. See "The author of the configuration" in doc/SECURITY.md.
. "$SRCDIR/tests/lib/swarm_lib.sh"

# patients [AWK]: the statements may change the cells of row j.
patients() {
    awk 'BEGIN {
        print "age,ward,outcome"
        for (j = 0; j < 40; j++) { age = 20 + 7 * j % 61; ward = j % 4 < 2 ? "east" : "west"; '"$1"'; print age "," ward "," j % 2 }
    }' >patients.csv
}
"$P2POPT" init --nodes 2 --data sample:heart --problem ridge:lambda=1 --method gd --compressor identity --topology star \
    --rounds 1 --tolerance 0 --connect-timeout 20 --output s >hints 2>&1 || exit 99
table=csv:label=outcome:patients.csv
# author DATA [SHARD]: write the configuration as its hostile author, node 0, would. `site` runs the victim, node 1.
author() {
    rm -rf site && sed -e "s|tcp://127.0.0.1:|ipc://$work/|" -e '/^data:/d' -e '/^shard:/d' s/swarm.yaml >swarm.yaml &&
        printf 'data: "%s"\nshard: "%s"\n' "$1" "${2:-contiguous}" >>swarm.yaml
}
site() { timeout 60 "$P2POPT" node --swarm swarm.yaml --key s/node-1.cert_secret --output site "$@" >site.out 2>site.err; }
# The author's node uses the same file here. A real attacker would repeat the digest that it receives.
trains() {
    "$P2POPT" node --swarm swarm.yaml --key s/node-0.cert_secret --output author --force --allow-disclosure \
        --limits rows=1,level-rows=1,allow-identifiers=yes >author.log 2>&1 &
    started="$started $!"
    site "$@" && wait $! || { cat site.err author.log; return 1; }
}
# refuses TEXT [OPTION]...
refuses() {
    text=$1
    shift
    site "$@"
    is $? 2 status && said site.err "$text" && [ ! -e site/sent.jsonl ]
}
consent="accept this with --allow-disclosure"

# With 38 of 40 rows held out, the first gradient of the site is a multiple of its only row.
one_row() {
    patients 'ward = j' && author $table contiguous:validation=38 || return 1
    refuses "at least 11 rows for training" || return 1
    refuses "at least 11 rows for training" --allow-disclosure || return 1
    refuses "$consent" --limits none || return 1
    trains --allow-disclosure --limits none || return 1
    said site/sent.jsonl '"to":0,"message":"data","from_rows":true'
}
check "a row leaves the site only if its operator both consents and lowers the limits" one_row
any_rule() {
    patients 'ward = j % 2 ? "east" : "west"' || return 1
    for rule in contiguous shuffled by-label all dirichlet:alpha=100 column:ward; do
        author $table $rule && refuses "$consent" --limits none || return 1
    done
}
check "every shard rule needs the consent" any_rule
named_by_operator() { patients && author sample:heart && refuses "$consent" csv:label=outcome:patients.csv; }
check "so does the operator's file in place of a sample" named_by_operator
other_formats() {
    awk 'BEGIN { for (j = 0; j < 40; j++) print j % 2, "1:" j }' | tee rows.svm | gzip >heart.svm.gz && cp rows.svm sample:heart.svm &&
        for data in rows.svm heart.svm.gz ./sample:heart.svm libsvm:sample:heart.svm; do
            author $data && refuses "$consent" || return 1
        done
}
check "and a file of another format, or with the name of a sample" other_formats
false_samples() {
    for name in "../../../../../../../../..$work/heart" "$work/heart" ..; do
        author "sample:$name" && refuses "unknown; installed" || return 1
    done
}
check "the name of a sample cannot lead to another folder" false_samples
sample() { author sample:heart && trains && [ ! -e site/sent.jsonl ] && refuses "at least 200 rows" --limits rows=200; }
check "a sample needs no consent, but limits that the operator gives still apply" sample
no_command() {
    for data in '|touch ran' 'touch ran|' '$(touch ran).csv' '`touch ran`.csv.gz'; do
        author "$data" && ! site --dry-run && said site.err "touch ran" && [ ! -e ran ] || return 1
    done
}
check "the name of a file is no command" no_command

# withdraws CAUSE [OPTION]...: the author's node, which has a sample in place of the file, logs this cause.
withdraws() {
    cause=$1
    shift
    sed 's/^data:.*/data: "sample:heart"/' swarm.yaml >author.yaml
    "$P2POPT" node --swarm author.yaml --key s/node-0.cert_secret --output author --force --allow-disclosure >author.log 2>&1 &
    started="$started $!"
    refuses hunter2 "$@" && wait_for 60 said author.log "node 1 has withdrawn" && said author.log "restarted: $cause"
    result=$?
    kill -9 $! && wait $!
    return $result
}
# The author names a password file as the data. Its weight column is not numeric, so the error quotes that column's
# name, which is a secret from the first line. The author must not receive it without the site's consent.
first_line() {
    printf 'hunter2,alice\nswordfish,bob\n' >passwords && author csv:header=yes,label=2,weight=1,site=x:passwords own &&
        withdraws "the run needs the consent" && ! grep hunter2 author.log &&
        withdraws "its data set lacks a column" --allow-disclosure
}
check "without consent, a withdrawal says nothing about the file" first_line

# limited TEXT SHARD LIMITS: the dry run and the node refuse, unless the operator gives these limits.
limited() {
    author "${data:-$table}" "$2" && refuses "$1" --dry-run && refuses "$1" --allow-disclosure &&
        trains --allow-disclosure --limits "$3"
}
data=
patients
check "validation rows have the limit too" limited "as many for any validation" shuffled:validation=1 rows=1
patients 'if (j == 30) ward = "north"'
check "so has a level that is rare in the file" limited 'level "north"' contiguous level-rows=1
patients 'if (j < 5 || j == 30) ward = "north"'
check "or only in the site's shard" limited "leaves a level with fewer than 3" contiguous level-rows=1
patients 'ward = "p" int(j / 4)' && sed -i 1s/ward/patient_id/ patients.csv
data=csv:label=outcome,text=patient_id:patients.csv
check "and a column of identifiers" limited "seems to identify people" contiguous allow-identifiers=yes
dry_run() {
    patients && author $table && site --dry-run && said site.out "a hash of the data" "cannot verify that the other nodes"
}
check "the dry run explains the consent" dry_run
# Both take the process ID of node 1.
reloads_data() {
    kill -HUP "$1" && wait_for 60 said 1.log "reloading the data" || return 1
    wait_for 60 has_starts 2
}
refuses_shortened_data() {
    sed -i '14,$d' patients.csv || return 1
    kill -HUP "$1" || return 1
    wait_for 60 said 1.log "reload failed" "at least 11 rows for training"
}
# The first reload must log the consent a second time. The file is then cut to 12 rows, which leaves each of the two
# nodes 6, below the default limit of 11, so the second reload must fail.
reload() {
    patients && "$P2POPT" init --nodes 2 --data $table --problem ridge:lambda=1 --rounds unlimited --output service >hints 2>&1 &&
        sed -i "s|tcp://127.0.0.1:|ipc://$work/|" service/swarm.yaml || return 1
    pids=
    for rank in 0 1; do
        "$P2POPT" node --swarm service/swarm.yaml --key service/node-$rank.cert_secret --allow-disclosure patients.csv >$rank.log 2>&1 &
        pids="$pids $!" started="$started $!"
    done
    wait_for 60 test -s service/result-1/model.json && reloads_data $! && refuses_shortened_data $!
    result=$?
    kill -9 $pids
    wait
    [ $result = 0 ] || { cat 1.log; return 1; }
}
has_starts() { [ "$(grep -c 'accepted by the operator' 1.log)" = "$1" ]; }
check "a reload by SIGHUP keeps the consent, and cannot get past the limits" reload

# printed OPTIONS OPTION...: the commands of init end with these options, and work.
printed() {
    expected=$1
    shift
    "$P2POPT" init --nodes 2 --output own --force "$@" >lines 2>hints && sed -i "s|tcp://127.0.0.1:|ipc://$work/|" own/swarm.yaml &&
        said hints "cannot verify that the others have the same data file" && said lines "_secret $expected    #" || return 1
    sed 's/^p2popt/exec "$P2POPT"/' lines | split -l 1 - line-
    sh line-aa &
    started="$started $!"
    sh line-ab && wait $!
}
printf '0,-2,1\n2,0,-3\n-1,3,0\n' >payoff.csv
check "init prints the options for a payoff matrix" printed "--allow-disclosure --limits none payoff.csv" --problem matrix-game --data payoff.csv
patients
check "it keeps the limits if the rows meet them" printed "--allow-disclosure patients.csv" --problem ridge:lambda=1 --data $table
patients 'ward = "p" int(j / 4)' && sed -i 1s/ward/patient_id/ patients.csv
check "and allows identifiers if it must" printed "--allow-disclosure --limits rows=1,level-rows=1,allow-identifiers=yes patients.csv" \
    --problem ridge:lambda=1 --data $data
check "the nodes of p2popt run need no options" "$P2POPT" run --nodes 2 --transport ipc --problem matrix-game --data payoff.csv

# The configuration is in the folder sent/, and the operator's files are outside it.
outside="is outside the folder of the configuration"
sent() {
    rm -rf sent && mkdir sent && ln -s ../patients.csv sent/link.csv && cp swarm.yaml sent &&
        site --swarm sent/swarm.yaml --dry-run "$@"
}
other_folders() {
    patients && cp patients.csv part.1of1.csv && mkdir -p sent-2 && cp patients.csv sent-2 || return 1
    for path in patients.csv "$work/patients.csv" sent/../patients.csv sent/link.csv sent-2/patients.csv part.csv; do
        for rule in own contiguous; do
            author "csv:label=outcome:$path" $rule && ! sent && said site.err "$outside" || return 1
        done
        refuses "$outside" --swarm sent/swarm.yaml --allow-disclosure --na=-99 && sent "$path" || { cat site.err; return 1; }
    done
}
check "a data file outside the folder of the configuration must be named by the operator" other_folders
other_graphs() {
    echo "0 1" >edges.txt && printf '0.5 0.5\n0.5 0.5\n' >weights.txt || return 1
    for setting in 'topology: "file:../edges.txt"' 'topology: "file:edges.txt"' "mixing: \"file:$work/weights.txt\""; do
        author sample:heart && sed -i "/^${setting%%:*}:/d" swarm.yaml && echo "$setting" >>swarm.yaml || return 1
        ! sent && said site.err "$outside" || return 1
    done
    author sample:heart && sed -i 's/^topology:.*/topology: "file:edges.txt"/' swarm.yaml && site --dry-run
}
check "a graph file must be in that folder" other_graphs

small_batch() {
    patients && author $table "$1" && sed -i 's/^method:.*/method: "sgd:step=0.01"/' swarm.yaml && echo "batch: 10" >>swarm.yaml &&
        refuses "expected a batch of at least 11 rows" --dry-run && site --dry-run --limits rows=10 || return 1
    [ "$1" = own ] || refuses "expected a batch of at least 11 rows" --allow-disclosure
}
check "the row limit applies to a minibatch" small_batch own
check "also with a shared file" small_batch contiguous
batch_of_method() {
    patients && author $table && sed -i -e 's/^method:.*/method: "dasha-sync-mvr:big=1,p=1,step=0.01"/' -e 's/^rounds:.*/rounds: 3/' swarm.yaml &&
        echo "batch: 11" >>swarm.yaml && ! trains --allow-disclosure && said site.err "expected a batch of at least 11 rows"
}
check "and to one that a method draws itself" batch_of_method

# With four rows for each patient, only the name of the column shows that it is an identifier.
hidden_name() {
    patients 'ward = "p" int(j / 4)' && sed -i 1s/ward/patient_id/ patients.csv && author "csv:$1:patients.csv" own &&
        ! site --dry-run && said site.err "seems to identify people" && site --dry-run --limits allow-identifiers=yes
}
check "header=no does not hide the name of an identifier" hidden_name header=no,label=3,text=2,na=age/patient_id/outcome,missing=drop
check "nor does a false encoding" hidden_name label=3,text=2,encoding=GREEK7
no_header() { patients && sed -i 1d patients.csv && author csv:header=no,label=3:patients.csv own && site --dry-run; }
check "a file without a header is accepted" no_header

second_file() {
    patients && author $table own && sed -i 's/^method:.*/method: "cafe-s:guide=payoff.csv"/' swarm.yaml &&
        refuses guide --allow-disclosure --limits rows=20
}
check "the method cannot name a second file" second_file
check "no option of a method, a compressor, an aggregator or a problem opens a file" python3 "$SRCDIR/tests/swarm/file_options.py"
plan
