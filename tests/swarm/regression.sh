#!/bin/sh
# Plain fits with real nodes, and the table of coefficients in all commands.
. "$SRCDIR/tests/swarm_lib.sh"

# tables [AWK]: 100, 60 and 140 rows in the folders 0, 1 and 2, and all.csv. The statements may change a row.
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
# describe NODES OPTION...
describe() {
    nodes=$1
    shift
    rm -rf s ?/out ?/saved
    "$P2POPT" init --nodes $nodes --output s --shard own --data csv:label=ill,scale=standard:t.csv "$@" >/dev/null 2>&1 &&
        sed "s|tcp://127.0.0.1:\([0-9]*\)|ipc://$work/\1|" s/swarm.yaml >swarm.yaml
}
# start OPTION...: runs all nodes, and sets $ends to their statuses. The node $doomed is killed after two rounds.
start() {
    pids='' ends=''
    for i in $(seq 0 $((nodes - 1))); do
        [ $i != "${doomed-}" ] || set -- "$@" --kill-after 2
        (cd $i && exec "$P2POPT" node --swarm ../swarm.yaml --rank $i --key ../s/node-$i.cert_secret \
            --output out --allow-disclosure "$@") >$i.out 2>$i.err &
        pids="$pids $!"
        started="$started $!"
    done
    for pid in $pids; do
        ends "$pid" 60
        ends=$ends$status
    done
}
# has FOLDER TERM ESTIMATE [ERROR]: the expected numbers are from Logit of statsmodels on the pooled rows.
# Machine precision in f proves about seven digits of an estimate.
has() {
    awk -F, -v term=$2 -v b=$3 -v s="${4-}" '$1 == term {
            print; found = ($2 / b - 1) ^ 2 < 1e-13 && (s == "" ? $3 == "" : ($3 / s - 1) ^ 2 < 1e-16)
        }
        END { exit !found }' $1/coefficients.csv
}
is_pooled_fit() { has $1 sex=male 0.714961741658; }
is_study() { has $1 sex=male 0.714961741658 0.259349482016; }
ends_early() { [ "$(json rounds <$1/model.json)" -le 150 ] && is "$(json reached <$1/model.json)" true reached; }

category() {
    tables && describe 3 --problem logistic:lambda=0 --rounds 200 --tolerance 1e-12 && start --checkpoint saved &&
        is $ends 000 statuses && ends_early 0/out && is_pooled_fit 0/out && cmp 0/out/coefficients.csv 2/out/coefficients.csv &&
        said 1.out "logistic regression" "odds ratio" "no standard errors: this kind of run" && ! grep "may not exist" ?.err &&
        grep "^sex=female  *reference$" 1.out
}
check "a column of text has a reference level, and the fit ends" category
resumes() {
    rm 0/out/coefficients.csv && start --checkpoint saved --resume && is $ends 000 statuses && said 0.err "resuming from round" &&
        ends_early 0/out && is_pooled_fit 0/out && cmp 0/out/coefficients.csv 2/out/coefficients.csv
}
check "a finished run has the same fit after a resume" resumes
two_sites() {
    describe 2 --problem logistic && start && is $ends 00 statuses && ends_early 1/out &&
        has 1/out sex=male 0.835329426462
}
check "two sites get the table" two_sites
unfinished() {
    describe 3 --problem logistic --method proximal-newton --topology complete --rounds 2 --tolerance auto && start &&
        said 0.out "no standard errors: the run did not converge"
}
check "a node says that it had too few rounds" unfinished
penalty() {
    describe 3 --problem logistic:lambda=0.01 --method proximal-newton --topology complete --tolerance auto && start &&
        is $ends 000 statuses && ends_early 0/out && said 0.out "has a penalty" &&
        ! grep "p-value\|reference" 0.out && grep "^sex=female,-0[.][0-9]*,,,,,,0[.]" 0/out/coefficients.csv
}
check "a penalised fit keeps all levels, and has no p-values" penalty

here() { "$P2POPT" "$@" all.csv --label ill --output here --force >out 2>err; }
study() {
    here "$@" && is_study here && said here/study.json '"sums": "exact"' && ! grep "not a study\|warning" err &&
        said out "logistic regression, 300 rows, 160 events, deviance 354.461, AIC 362.461" "p-value"
}
check "solve fits a study, which has standard errors" study solve
same_as_invite() {
    "$P2POPT" invite --nodes 3 all.csv --label ill --dry-run 2>err && grep -c . here/study.yaml &&
        while read -r line; do said err "$line" || return 1; done <here/study.yaml
}
check "it is the study of invite" same_as_invite
as_json() { here solve --json && is "$(json rows <out)" 300 rows; }
check "--json prints its results" as_json
no_study() { here "$@" && is_pooled_fit here && ! ls here/study.json; }
says_why() { no_study solve --nodes 3 && said err "no p-values, because studies do not support --nodes"; }
check "a solver option gives the same estimates, and says why there are no p-values" says_why
gossips() { no_study "$@" && said out "For p-values: p2popt solve all.csv --label ill"; }
check "run gives the same estimates, and says how to get p-values" gossips run
check "also on a star" gossips run --transport sim --topology star --nodes 7
check "and after failures" gossips run --transport sim:latency=0.05,churn=3,churn-every=0.2,churn-for=1 \
    --return-timeout 100 --allow-missing
check "and after a restart of a process" gossips run --nodes 3 --kill 2:2 --return-timeout 100 --allow-missing
replaces() {
    ! "$P2POPT" solve all.csv --label ill --output here 2>err && said err --force && is_pooled_fit here &&
        study solve && ! test -e here/solution.npy && ! test -e here/run.jsonl
}
check "a study replaces the results of a swarm, but only with --force" replaces
one_output() { "$P2POPT" solve all.csv --label ill --output one.json 2>err && said err "requires a directory" && test -f one.json; }
check "a single file as the output gets the model" one_output
robust() { here run --transport sim --max-byzantine 1 --rounds 50 --tolerance 0 && said out "errors: a robust aggregator" && ! grep p-value out; }
check "a robust fit says that it is no maximum-likelihood fit" robust
lacks_a_site() {
    describe 3 --problem logistic --method proximal-newton --topology star --tolerance auto && doomed=2 &&
        start && doomed= && said 0.out "caveat: the fit excludes the rows of 1 of the 3 sites"
}
check "a table without a site says so" lacks_a_site
# The expected numbers are from glm(ill ~ 0 + age + marker + sex) of R.
no_intercept() {
    here solve --problem logistic:intercept=no && has here sex=male -4.17648645054 && ! grep caveat out &&
        "$P2POPT" solve --data csv:label=ill,scale=standard:all.csv --problem logistic:intercept=no >out &&
        said out "caveat: the scale option"
}
check "without an intercept, the short form keeps the origin, and a scaled fit has a caveat" no_intercept
stale() { here solve --problem svm && ! ls here/coefficients.csv; }
check "a model without a table leaves none of an earlier run" stale

imputes() {
    tables 'if (site == 1 && j < 3) age = ""; if (site == 1 && j > 55) sex = "NA"' &&
        describe "$@" --data csv:label=ill,missing=mean,scale=standard:t.csv --problem logistic &&
        start && said 0.out "caveat: 7 missing values" missing=drop &&
        said 0/out/model.json "7 missing values"
}
check "each site learns that values are imputed" imputes 3

# Only site 0 has the categories "other" and "unsaid". A support vector machine has no table of coefficients.
drops_categories() {
    tables 'if (site == 0 && j < 40) sex = j % 2 ? "other" : "unsaid"' && mkdir -p 3 && cp 2/t.csv 3 &&
        describe 4 --problem "$1" --max-byzantine 1 --rounds 30 --tolerance 0 && start &&
        said 0.out 'caveat: column "sex": the model and its error bound ignore "other", "unsaid"' &&
        is "$(json dropped_categories <0/out/model.json | tr -d ' \n')" '[{"name":"sex","levels":["other","unsaid"]}]' dropped &&
        json verdict <0/out/model.json >verdict && said verdict '"covered"' '"error-' &&
        ! grep -e 'dropped_categories' -e 'bound ignore' 1.out 1/out/model.json &&
        ! grep 'missing values\? .* imputed' ?.out ?/out/model.json
}
for problem in least-squares svm; do
    check "a robust $problem fit names the categories that it has dropped" drops_categories $problem
done
rm -rf 3

counts_rows() {
    tables 'if (site == 1 && j < 3) age = ""; if (site == 2 && j > 135) sex = "NA"' &&
        describe "$@" --data csv:label=ill,missing=drop,scale=standard:t.csv --problem logistic &&
        start --allow-disclosure && said 0.out "7 more rows are left out" &&
        is "$(json statistics <0/out/model.json | json left_out)" 7 left_out
}
check "each site learns how many rows are left out" counts_rows 3
check "also on a star" counts_rows 3 --topology star
same_predictions() {
    printf '%s\n' sex,age,marker male,,1 NA,50, >gaps.csv && here solve --nodes 1 && "$P2POPT" predict --model here gaps.csv >first &&
        here solve && said out p-value && "$P2POPT" predict --model here gaps.csv | paste -d, first - |
        awk -F, 'NR > 1 { print; far += ($(NF / 2) - $NF) ^ 2 > 1e-12 } END { exit far || NR != 3 }'
}
check "the model of the own table fills gaps with its means, also in a study" same_predictions
complete_rows() {
    here solve && said out "7 more rows are left out" && said err 'column "sex" has the most, 4 of 300' &&
        mv here/coefficients.csv first.csv && grep -v '^NA\|,,' all.csv >complete.csv && mv complete.csv all.csv &&
        here solve && cmp here/coefficients.csv first.csv
}
check "the short form imputes nothing" complete_rows

# other_codes STATEMENTS: they change the marker of site 2.
other_codes() {
    tables "$1" && describe 3 --problem logistic && start --allow-disclosure &&
        said 0.out 'caveat: column "marker": node 2 has different levels or codes' &&
        json warnings <0/out/model.json | grep marker
}
check "the sites find the codes 1 and 2" other_codes 'if (site == 2) marker = 2 - marker'
check "also if one of them is rare" other_codes 'marker = (j % 12 == 0) + (site == 2)'

one_file() {
    tables "$1" && awk 'FNR == 1 && NR > 1 { next } { print $0 "," (NR == 1 ? "centre" : "c" substr(FILENAME, 1, 1)) }' [012]/t.csv >centres.csv &&
        "$P2POPT" $2 centres.csv --label ill --shard column:centre --output here --force >out 2>err
}
codes_in_one_file() {
    one_file 'if (site == 2) marker = 2 - marker' "$1" && said out 'caveat: column "marker": node 2 has different levels or codes' &&
        one_file '' "$1" && ! grep caveat out
}
check "and so does a run on the sites of one file" codes_in_one_file "run --transport sim"
check "and solve" codes_in_one_file solve

identifies() {
    tables 'marker = 7000 + (37 * j + site) % 1000' && sed '1s/marker/patient_id/' all.csv >named.csv &&
        ! "$P2POPT" solve --data csv:label=ill:named.csv --problem logistic 2>err &&
        said err 'column "patient_id" seems to identify the rows: expected' &&
        "$P2POPT" solve --data csv:label=ill,use=age/patient_id:named.csv --problem logistic | grep ^patient_id
}
check "an identifier becomes a term only on request" identifies

few_rows() {
    printf '%s\n' y,ward 1,a 3,a 2,b 5,b 4,c 7,c 1,d 9,d >few.csv &&
        "$P2POPT" solve --data csv:label=y:few.csv --problem least-squares | grep ^ward=d
}
check "a category of a small table is no identifier" few_rows

site_effects() {
    tables 'marker = site == 2' && describe 3 --problem logistic:lambda=0 --rounds 200 --tolerance 1e-12 && start &&
        is $ends 000 statuses && ends_early 0/out && has 0/out marker 0.0581513622598
}
check "a column that is constant at each site does not keep the fit from its end" site_effects
# No row with the level c is ill, so the likelihood has no maximum.
separation() {
    tables 'if (marker) ill = 0; marker = marker ? "c" : j % 2 ? "a" : "b"' && describe 3 "$@" && start && is $ends 000 statuses || return 1
    for i in 0 1 2; do
        said $i.err "the fit may not exist" || return 1
    done
}
check "all sites warn of a separation" separation --problem logistic
check "also with gossip" separation --problem logistic --method newton-tracking --topology complete --rounds 200 --tolerance 0
check "and with counts" separation --problem poisson
warns() { here "$@" && said err "the fit may not exist" && test -s here/model.json; }
check "run warns with any method" warns run --transport sim --method tree-lbfgs
check "and with a large tolerance" warns run --transport sim --method acold --tolerance 1e-3
names_term() { here "$1" && said out p-value 'separate the outcomes of some rows: "marker=c"' && test -s here/model.json; }
check "the short form names the term, and still gives a model" names_term solve
check "and so does solve" names_term solve
collinear() { tables 'marker = 2 * age' && here solve && said out p-value 'follow from earlier terms: "marker"'; }
check "collinear columns get a model too" collinear
tiny() { tables && head -n 25 1/t.csv | cut -d, -f2,4 >all.csv && here solve && said out "24 rows" p-value && ! grep refuse err; }
check "the rule for sites does not apply to the own table" tiny

# cox MARKER: the age is the time. The awk expression gives the marker.
cox() {
    tables "marker = $1" &&
        "$P2POPT" solve csv:time=age,use=sex/marker:all.csv --label ill --output here --force 2>err
}
far_from_zero() {
    cox "j % 7" && set -- $(awk -F, '$1 == "marker" { print $2, $3 }' here/coefficients.csv) &&
        cox "1000000 + j % 7" && has here marker $1 $2
}
check "the Cox model keeps its digits with a column that is far from 0" far_from_zero
monotone() { cox "$1" >out && said out 'separate the outcomes of some rows: "marker"'; }
check "a monotone likelihood is a separation" monotone ill
overflows() { ! cox "-age * age * age" && said err "has no result: its sums overflow"; }
check "risks that overflow give no result either" overflows
survival() {
    tables 'ill = ill ? "TRUE" : "FALSE"' && "$P2POPT" run csv:time=age:all.csv --label ill --output here --force >out &&
        said out "Cox regression, 300 rows, 160 events" && "$P2POPT" predict --model here all.csv >risks &&
        is "$(wc -l <risks)" 301 lines
}
check "the short form runs a Cox model, which predicts for a table with text as its label" survival
names_event() {
    tables 'ill = ill ? "DECEASED" : "LIVING"' && ! "$P2POPT" solve csv:time=age:all.csv --label ill 2>err &&
        said err '"DECEASED" and "LIVING"' "data option event=" &&
        "$P2POPT" solve csv:time=age,event=DECEASED:all.csv --label ill --output here --force >out &&
        said out "160 events" "the event is ill=DECEASED" && said here/model.json '"event": "ill=DECEASED"'
}
check "an event in text must be declared, and the results name it" names_event
evident() { tables 'ill = ill ? "Yes" : "no"' && study solve && said out "the event is ill=Yes"; }
check "but yes is the event in any spelling" evident
competing() { ! cox 'j % 7; ill *= 1 + j % 2' && said err "two codes of an event"; }
check "a Cox model refuses competing risks" competing
plan
