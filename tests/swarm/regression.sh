#!/bin/sh
# Regression on a table of patients: `node`, `run` and `reference` give the coefficients of the pooled rows, and print a caveat
# where these could mislead. A test that does not call `tables` uses the data of the test before it.
. "$SRCDIR/tests/lib/swarm_lib.sh"

# tables [AWK]: write t.csv with 100, 60 and 140 rows to the folders 0, 1 and 2, and the pooled rows to all.csv. The AWK
# statements may change sex, age, marker or ill in row j (from 0) of a site. The Park-Miller generator gives the same
# data with every awk.
tables() {
    for i in 0 1 2; do
        mkdir -p $i && awk -v site=$i 'function draw() { seed = seed * 16807 % 2147483647; return seed / 2147483647 }
            BEGIN {
                seed = 12345 + 1000 * site; OFS = ","; print "sex,age,marker,ill"
                for (j = 0; j < (site == 1 ? 60 : 100 + 20 * site); j++) {
                    sex = draw() < 0.5 ? "female" : "male"; age = 40 + int(40 * draw()); marker = draw() < 0.2
                    ill = draw() < (age - 30 + 10 * (sex == "male")) / 70
                    '"$1"'
                    print sex, age, marker, ill
                }
            }' >$i/t.csv
    done
    { cat 0/t.csv && sed 1d 1/t.csv && sed 1d 2/t.csv; } >all.csv
}
# describe NODES OPTION...: configure a swarm in which each node reads its own t.csv, and remove the earlier results.
describe() {
    nodes=$1
    shift
    rm -rf s ?/out ?/saved
    "$P2POPT" init --nodes $nodes --output s --shard own --data csv:label=ill,scale=standard:t.csv "$@" >/dev/null 2>&1 &&
        sed "s|tcp://127.0.0.1:\([0-9]*\)|ipc://$work/\1|" s/swarm.yaml >swarm.yaml
}
# run_nodes OPTION...: run all nodes to their end, with their output in RANK.out, RANK.err and the folder RANK/out.
# $statuses gets their exit statuses, such as 000 for three successes. The node $doomed is killed after two rounds.
run_nodes() {
    pids='' statuses=''
    for i in $(seq 0 $((nodes - 1))); do
        [ $i != "${doomed-}" ] || set -- "$@" --kill-after 2
        (cd $i && exec "$P2POPT" node --swarm ../swarm.yaml $(data_of ../swarm.yaml) --rank $i --key ../s/node-$i.cert_secret \
            --output out --allow-disclosure "$@") >$i.out 2>$i.err &
        pids="$pids $!"
        started="$started $!"
    done
    for pid in $pids; do
        ends "$pid" 60
        statuses=$statuses$status
    done
}
# has_estimate FOLDER TERM ESTIMATE: the expected numbers are from Logit of statsmodels on the pooled rows.
# Machine precision in f proves about seven digits of an estimate.
has_estimate() {
    awk -F, -v term=$2 -v b=$3 '$1 == term { print; found = ($2 / b - 1) ^ 2 < 1e-13 } END { exit !found }' $1/coefficients.csv
}
is_pooled_fit() { has_estimate $1 sex=male 0.714961741658; }
# ends_early FOLDER: the stopping criterion ended the run, well before the limit of 200 rounds that some tests set.
ends_early() { [ "$(json rounds <$1/model.json)" -le 150 ] && is "$(json end <$1/model.json)" tolerance end; }

category() {
    tables || return 1
    describe 3 --problem logistic:lambda=0 --rounds 200 --tolerance 1e-14 || return 1
    run_nodes --checkpoint saved
    is $statuses 000 statuses || return 1
    ends_early 0/out || return 1
    is_pooled_fit 0/out || return 1
    cmp 0/out/coefficients.csv 2/out/coefficients.csv || return 1
    said 1.out "logistic regression" "odds ratio" || return 1
    ! grep caveat 1.out || return 1
    ! grep "not exist" ?.err || return 1
    grep "^sex=female  *reference$" 1.out
}
check "a column of text has a reference level, and the fit ends" category

resumes() {
    rm 0/out/coefficients.csv || return 1
    run_nodes --checkpoint saved --resume
    is $statuses 000 statuses || return 1
    said 0.err "resuming from round" || return 1
    ends_early 0/out || return 1
    is_pooled_fit 0/out || return 1
    cmp 0/out/coefficients.csv 2/out/coefficients.csv
}
check "a finished run has the same fit after a resume" resumes

# The expected estimate is that of the 160 rows of sites 0 and 1.
two_sites() {
    describe 2 --problem logistic || return 1
    run_nodes
    is $statuses 00 statuses || return 1
    ends_early 1/out || return 1
    has_estimate 1/out sex=male 0.835329426462
}
check "two sites get the table" two_sites

unfinished() {
    describe 3 --problem logistic --method proximal-newton --topology complete --rounds 2 --tolerance auto || return 1
    run_nodes
    said 0.out "caveat: the run did not converge"
}
check "a node says that it had too few rounds" unfinished

# The penalty makes the solution unique without a reference level, so sex=female has a coefficient of its own.
penalty() {
    describe 3 --problem logistic:lambda=0.01 --method proximal-newton --topology complete --tolerance auto || return 1
    run_nodes
    is $statuses 000 statuses || return 1
    ends_early 0/out || return 1
    ! grep reference 0.out || return 1
    grep "^sex=female,-0[.][0-9]*,0[.][0-9]*,0$" 0/out/coefficients.csv
}
check "a penalised fit keeps all levels" penalty

# here COMMAND [OPTION]...: fit all.csv on this machine, with the results in the folder "here".
here() { "$P2POPT" "$@" all.csv --label ill --output here --force >out 2>err; }
fits() { here "$@" && is_pooled_fit here; }
solves() {
    fits reference || return 1
    ! grep warning err || return 1
    said out "logistic regression" || return 1
    grep '^sex=male  *0.715  *2.044$' out
}
check "reference prints the estimates and the odds ratios" solves

as_json() { here reference --json && is "$(json converged <out)" true converged; }
check "--json prints its results" as_json
check "a solver option gives the same estimates" fits reference --nodes 3
check "and so does run" fits run
check "also on a star" fits run --transport sim --topology star --nodes 7
check "and after failures" fits run --transport sim:latency=0.05,churn=3,churn-every=0.2,churn-for=1 \
    --return-timeout 100 --allow-missing
check "and after a restart of a process" fits run --nodes 3 --kill 2:2 --return-timeout 100 --allow-missing

replaces() {
    ! "$P2POPT" reference all.csv --label ill --output here 2>err || return 1
    said err --force || return 1
    is_pooled_fit here || return 1
    fits reference || return 1
    ! test -e here/run.jsonl
}
check "reference replaces the results of a swarm, but only with --force" replaces

one_output() { "$P2POPT" reference all.csv --label ill --output one.json 2>err && test -f one.json; }
check "a single file as the output gets the model" one_output

robust() { here run --transport sim --max-byzantine 1 --rounds 50 --tolerance 0 && said out "caveat: a robust aggregator"; }
check "a robust fit says that it is no maximum-likelihood fit" robust

lacks_a_site() {
    describe 3 --problem logistic --method proximal-newton --topology star --tolerance auto || return 1
    doomed=2
    run_nodes
    doomed=
    said 0.out "caveat: the fit excludes the rows of 1 of the 3 sites"
}
check "a table without a site says so" lacks_a_site

# The expected numbers are from glm(ill ~ 0 + age + marker + sex) of R.
no_intercept() {
    here reference --problem logistic:intercept=no || return 1
    has_estimate here sex=male -4.17648645054 || return 1
    ! grep caveat out || return 1
    "$P2POPT" reference --data csv:label=ill,scale=standard:all.csv --problem logistic:intercept=no >out || return 1
    said out "caveat: the scale option"
}
check "without an intercept, the short form keeps the origin, and a scaled fit has a caveat" no_intercept

stale() { here reference --problem svm && ! ls here/coefficients.csv; }
check "a model without a table leaves none of an earlier run" stale

# Site 1 lacks the age in its first 3 rows and the sex in its last 4, which makes 7 missing values.
imputes() {
    tables 'if (site == 1 && j < 3) age = ""; if (site == 1 && j > 55) sex = "NA"' || return 1
    describe "$@" --data csv:label=ill,missing=mean,scale=standard:t.csv --problem logistic || return 1
    run_nodes
    said 0.out "caveat: 7 missing values" missing=drop || return 1
    said 0/out/model.json "7 missing values"
}
check "each site learns that values are imputed" imputes 3

# Only site 0 has the categories "other" and "unsaid". A support vector machine has no table of coefficients.
drops_categories() {
    tables 'if (site == 0 && j < 40) sex = j % 2 ? "other" : "unsaid"' || return 1
    mkdir -p 3 || return 1
    cp 2/t.csv 3 || return 1
    describe 4 --problem "$1" --max-byzantine 1 --rounds 30 --tolerance 0 || return 1
    run_nodes
    said 0.out 'caveat: column "sex": the model and its error bound ignore "other", "unsaid"' || return 1
    is "$(json dropped_categories <0/out/model.json | tr -d ' \n')" '[{"name":"sex","levels":["other","unsaid"]}]' dropped || return 1
    json verdict <0/out/model.json >verdict || return 1
    said verdict '"included"' '"excess-loss-' || return 1
    ! grep -e 'dropped_categories' -e 'bound ignore' 1.out 1/out/model.json || return 1
    ! grep 'missing values\? .* imputed' ?.out ?/out/model.json
}
for problem in least-squares svm; do
    check "a robust $problem fit names the categories that it has dropped" drops_categories $problem
done
rm -rf 3

# Site 1 lacks the age in 3 rows, and site 2 the sex in 4. The next two functions use these 7 incomplete rows too.
counts_rows() {
    tables 'if (site == 1 && j < 3) age = ""; if (site == 2 && j > 135) sex = "NA"' || return 1
    describe "$@" --data csv:label=ill,missing=drop,scale=standard:t.csv --problem logistic || return 1
    run_nodes --allow-disclosure
    said 0.out "7 rows are left out" || return 1
    is "$(json statistics <0/out/model.json | json left_out)" 7 left_out
}
check "each site learns how many rows are left out" counts_rows 3
check "also on a star" counts_rows 3 --topology star

# A row without an age must get the same prediction as a row with the mean age.
fills_gaps() {
    age=$(awk -F, 'NR > 1 && $1 != "NA" && $2 != "" { sum += $2; rows++ } END { printf "%.12g", sum / rows }' all.csv)
    printf '%s\n' sex,age,marker male,,1 "male,$age,1" >gaps.csv || return 1
    here reference || return 1
    "$P2POPT" predict --model here gaps.csv |
        awk -F, '{ print; p[NR] = $NF } END { exit NR != 3 || (p[2] - p[3]) ^ 2 > 1e-12 }'
}
check "a prediction fills a gap with the mean of the complete rows" fills_gaps

# Deleting the incomplete rows by hand must not change the coefficients.
complete_rows() {
    here reference || return 1
    said out "7 rows are left out" || return 1
    said err 'column "sex" has the most, 4 of 300' || return 1
    mv here/coefficients.csv first.csv || return 1
    grep -v '^NA\|,,' all.csv >complete.csv || return 1
    mv complete.csv all.csv || return 1
    here reference || return 1
    cmp here/coefficients.csv first.csv
}
check "the short form imputes nothing" complete_rows

# other_codes AWK: the statements make site 2 code its marker as 1 and 2, where the other sites use 0 and 1.
other_codes() {
    tables "$1" || return 1
    describe 3 --problem logistic || return 1
    run_nodes --allow-disclosure
    said 0.out 'caveat: column "marker": node 2 has different levels or codes' || return 1
    json warnings <0/out/model.json | grep marker
}
check "the sites find the codes 1 and 2" other_codes 'if (site == 2) marker = 2 - marker'
check "also if one of them is rare" other_codes 'marker = (j % 12 == 0) + (site == 2)'

# one_file AWK COMMAND: fit a single table, whose column "centre" assigns the rows to the sites.
one_file() {
    tables "$1" || return 1
    awk 'FNR == 1 && NR > 1 { next } { print $0 "," (NR == 1 ? "centre" : "c" substr(FILENAME, 1, 1)) }' [012]/t.csv >centres.csv || return 1
    "$P2POPT" $2 centres.csv --label ill --shard column:centre --output here --force >out 2>err
}
codes_in_one_file() {
    one_file 'if (site == 2) marker = 2 - marker' "$1" || return 1
    said out 'caveat: column "marker": node 2 has different levels or codes' || return 1
    one_file '' "$1" || return 1
    ! grep caveat out
}
check "and so does a run on the sites of one file" codes_in_one_file "run --transport sim"
check "and reference" codes_in_one_file reference

# The marker becomes a column of nearly unique integers, named patient_id.
identifies() {
    tables 'marker = 7000 + (37 * j + site) % 1000' || return 1
    sed '1s/marker/patient_id/' all.csv >named.csv || return 1
    ! "$P2POPT" reference --data csv:label=ill:named.csv --problem logistic 2>err || return 1
    said err 'column "patient_id" seems to identify the rows: expected' || return 1
    "$P2POPT" reference --data csv:label=ill,use=age/patient_id:named.csv --problem logistic | grep ^patient_id
}
check "an identifier becomes a term only on request" identifies

few_rows() {
    printf '%s\n' y,ward 1,a 3,a 2,b 5,b 4,c 7,c 1,d 9,d >few.csv &&
        "$P2POPT" reference --data csv:label=y:few.csv --problem least-squares | grep ^ward=d
}
check "a category of a small table is no identifier" few_rows

site_effects() {
    tables 'marker = site == 2' || return 1
    describe 3 --problem logistic:lambda=0 --rounds 200 --tolerance 1e-12 || return 1
    run_nodes
    is $statuses 000 statuses || return 1
    ends_early 0/out || return 1
    has_estimate 0/out marker 0.0581513622598
}
check "a column that is constant at each site does not keep the fit from its end" site_effects

# No row with the level c is ill, so the likelihood has no maximum.
separation() {
    tables 'if (marker) ill = 0; marker = marker ? "c" : j % 2 ? "a" : "b"' || return 1
    describe 3 "$@" || return 1
    run_nodes
    is $statuses 000 statuses || return 1
    for i in 0 1 2; do
        said $i.err "not exist" || return 1
    done
}
check "all sites warn of a separation" separation --problem logistic
check "also with gossip" separation --problem logistic --method newton-tracking --topology complete --rounds 200 --tolerance 0
check "and with counts" separation --problem poisson

warns() { here "$@" && said err "not exist" && said here/model.json "(separation): marker=c"; }
check "run warns with any method" warns run --transport sim --method tree-lbfgs
check "and with a large tolerance" warns run --transport sim --method acold --tolerance 1e-3
check "and so does reference, which still gives a model" warns reference

collinear() { tables 'marker = 2 * age' && here reference && said out 'follow from earlier terms: marker'; }
check "collinear columns get a model too" collinear

# `reference` sends nothing to other sites, so it fits a table of only 24 rows without mentioning their disclosure limits.
tiny() {
    tables || return 1
    head -n 25 1/t.csv | cut -d, -f2,4 >all.csv || return 1
    here reference || return 1
    grep '^age ' out || return 1
    ! grep refuse err
}
check "the rule for sites does not apply to the own table" tiny

names_event() {
    tables 'ill = ill ? "DECEASED" : "LIVING"' || return 1
    ! here reference || return 1
    said err '"DECEASED" and "LIVING"' || return 1
    fits reference --problem logistic:positive=DECEASED || return 1
    said out "the event is ill=DECEASED" || return 1
    said here/model.json '"event": "ill=DECEASED"'
}
check "an event in text must be declared, and the results name it" names_event

evident() { tables 'ill = ill ? "Yes" : "no"' && fits reference && said out "the event is ill=Yes"; }
check "but yes is the event in any spelling" evident
plan
