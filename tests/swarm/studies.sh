#!/bin/sh
# Studies: their files, their rehearsal, and sites that meet for one. tests/study compares public tables with R.
. "$SRCDIR/tests/swarm_lib.sh"
. "$SRCDIR/tests/sites_lib.sh"
. "$SRCDIR/tests/meeting_lib.sh"

for rank in 0 1 2; do
    mkdir $rank && awk -v site=$rank -v rows=$((240 - 40 * rank)) -f "$SRCDIR/tests/study/patients.awk" >$rank/mine.csv || exit 99
done
export XDG_STATE_HOME="$work/records"
features=$SRCDIR/tests/study/features.yaml

# agrees FOLDER ESTIMATES ERRORS: the limits are in standard errors, and relative.
agrees() {
    for model in rate plain east stay death; do sed -n 's/,0$//p' "$1/models/$model/coefficients.csv"; done | tr ' ,' '_ ' |
        paste -d ' ' "$SRCDIR/tests/study/features.txt" - | awk -v a="$2" -v b="$3" '
            NF < 12 || (($7 - $3) / $4) ^ 2 > a ^ 2 || ($8 / $4 - 1) ^ 2 > b ^ 2 || (a < 1e-6 && ($12 - $5) ^ 2 > (1e-6 * $5) ^ 2) {
                print; wrong = 1
            }
            END { exit wrong }'
}

rehearsal() {
    p2popt run --study "$features" [012]/mine.csv --output paper >out && agrees paper 1e-8 1e-8 &&
        said out "exact sums" "13 with a missing value: 13 in age" "the event is status=dead" "site=1/mine.csv" "old=50 to 70" \
            "ward=east:treated=1:age" ", where ward=east" "none: robust errors" &&
        said paper/tests.csv "plain,rate,,2,," && said paper/table1.csv "ward,west,0/mine.csv," &&
        is "$(json left_out <paper/study.json)" 13 "incomplete rows" && cmp "$features" paper/study.yaml &&
        is "$(json outside <paper/study.json)" "$(cat [012]/mine.csv | awk -F, '$1 + 0 > 0 && $1 < 35' | wc -l)" "other rows" &&
        ! p2popt run --study "$features" [012]/mine.csv --output paper 2>err && said err --force
}
check "a cohort, cuts, sites, offsets, subgroups and robust errors agree with R" rehearsal

# study MODEL...: write study.yaml.
study() { { sed '/^cohort/,$d' "$features" && echo models: && printf '  %s\n' "$@"; } >study.yaml; }

# The option positive=dead of an ordinary fit has the same event.
predictions() {
    set -- "logistic(status) ~ age + ward" "use=age/ward,label=status" logistic:positive=dead \
        "poisson(visits) ~ age + offset(log(days))" "use=age,label=visits,exposure=days" poisson
    while [ $# -gt 0 ]; do
        study "main: $1" && p2popt solve --study study.yaml 0/mine.csv --output one --force >out &&
            p2popt solve --data "csv:$2,missing=drop:0/mine.csv" --problem "$3" --output ordinary --force >out || return 1
        for model in one ordinary; do grep -v NA 1/mine.csv >new.csv && p2popt predict --model $model new.csv >$model.csv || return 1; done
        paste one.csv ordinary.csv | sed 1d | tr , '\t' | awk '($NF / $(NF / 2) - 1) ^ 2 > 1e-12 { print; exit 1 }' || return 1
        shift 3
    done
}
check "a model predicts as an ordinary fit does" predictions

estimates() { awk -F, '$NF == 0 { printf "%s %.6g %.6g\n", $1, $2, $3 }' "$1/coefficients.csv"; }
empty_level() {
    study 'a: {formula: "logistic(status) ~ old", where: {old: [50 to 70, over 70]}}' "b: logistic(status) ~ 1" \
        "c: poisson(visits) ~ offset(log(days))" "d: cox(days, status) ~ 1" "e: cox(days, status) ~ age" &&
        p2popt run --study study.yaml [01]/mine.csv --output empty >out &&
        said out 'the level "old=up to 50" has no rows' "does not adjust for the site" && said empty/tests.csv d,e,chi-square,1, &&
        grep '^old=50 to 70,.*,1$' empty/models/a/coefficients.csv && said empty/models/b/coefficients.csv "(intercept)" &&
        grep -v NA 0/mine.csv >new.csv && ! p2popt predict --model empty/models/a new.csv 2>err && said err "an interval that had rows"
}
check "a level without rows is dropped, also the reference, and a model may have no terms" empty_level

no_events() {
    sed s/dead/alive/ 2/mine.csv >healthy.csv && study "m: logistic(status) ~ treated + site" &&
        p2popt run --study study.yaml [01]/mine.csv --output without >out && ! grep caveat out &&
        p2popt run --study study.yaml healthy.csv [01]/mine.csv --output with >out &&
        said out 'the estimate of "site=healthy.csv" is infinite' && is "$(estimates with)" "$(estimates without)" estimates
}
check "a site without events leaves the other terms as they are without it" no_events

# The predictions for the rows of the fit must give its deviance.
derived_terms() {
    study "m: logistic(status) ~ old*treated + spline(age) + log(days)*ward" &&
        sed -i 's/range: \[18, 110\]/knots: [40, 55, 65, 75]/' study.yaml && grep -v NA 0/mine.csv >new.csv &&
        p2popt run --study study.yaml new.csv --output derived >out && p2popt predict --model derived new.csv >scores.csv || return 1
    deviance=$(paste -d, new.csv scores.csv | awk -F, 'NR > 1 { sum -= 2 * log($6 == "dead" ? $NF : 1 - $NF) } END { printf "%.6g", sum }')
    said out "deviance $deviance,"
}
check "predict applies cuts, splines, logarithms and interactions to raw rows" derived_terms

overflow() {
    awk -F, 'NR == 1 { print "dose,status" } NR > 1 { print $3 / -10000 "," $6 }' 0/mine.csv >small.csv &&
        p2popt solve small.csv --label status --problem logistic:positive=dead >out && grep '^dose .* - ' out && ! grep -w inf out
}
check "an odds ratio that overflows is missing, as in the files" overflow

no_result() {
    awk -F, -v OFS=, 'NR > 1 { $6 = /west/ ? "dead" : "alive" } 1' 0/mine.csv >separated.csv &&
        study "a: logistic(status) ~ age" "b: logistic(status) ~ age + ward" \
            'c: {formula: "logistic(status) ~ visits", where: {ward: west}}' "d: cox(days, status) ~ age" || return 1
    p2popt solve --study study.yaml separated.csv --output partial >out 2>err
    is $? 1 status && said out "separate the outcomes completely" "all rows have the event" &&
        said err "model b has no result" && is "$(cd partial/models && echo */model.json)" "a/model.json d/model.json" files
}
check "a model without estimates gives its reason, and the others keep their results" no_result

warning() {
    sed '5s/^[0-9]*/9999/' 0/mine.csv >outlier.csv && study "m: linear(days) ~ age" && sed -i 's/18, 110/0, .inf/' study.yaml &&
        p2popt run --study study.yaml 1/mine.csv outlier.csv >out 2>err && said err 'outlier.csv: disclosure risk: row 4 stands out with "age"' &&
        ! grep "mine.csv: disclosure risk" err && [ ! -e records ]
}
check "a rehearsal prints the findings, goes on, and writes no record" warning

# refused TEXT [TABLE]
refused() {
    p2popt solve --study study.yaml "${2:-0/mine.csv}" 2>err
    is $? 2 status && is "$(wc -l <err)" 1 lines && said err "$1"
}
mistakes() {
    study "m: logistic(status) ~ agee" && refused 'study.yaml:11: model m: "agee": expected a name under columns' &&
        study "m: logistic(ward) ~ age" && refused "ward has no event" &&
        study "m: linear(days) ~ spline(age)" && refused "expected knots" &&
        study "m: linear(days) ~ ward:age" && refused "lacks one of its parts" &&
        study "m: linear(days) ~ age +" && refused "the formula ends too early" &&
        study "../m: linear(days) ~ age" && refused "expected a name of up to" &&
        study "m: linear(days) ~ log(visits)" && refused "visits is 0: expected a number above 0" &&
        study "m: linear(days) ~ age # $(printf '\033')[2K" && refused "study.yaml:11: expected printable" &&
        study "m: linear(days) ~ age" && refused "the option scale has no effect in a study" csv:scale=standard:0/mine.csv &&
        sed '5s/alive\|dead/LIVING/' 0/mine.csv >other.csv && refused 'row 4: status has the undeclared code "LIVING"' other.csv &&
        sed '5s/^[0-9]*/999/' 0/mine.csv >other.csv && refused "row 4: age is 999: expected the declared range" other.csv &&
        ! p2popt run --study study.yaml 0/mine.csv --nodes 3 2>err && said err "--nodes has no effect with --study" &&
        ! p2popt invite --nodes 3 0/mine.csv --study study.yaml --method cold 2>err && said err "--method has no effect in a study"
}
check "a mistake in the file or in the table gives one line" mistakes

invite() { start 0 0 sh -c 'exec "$@" >../tickets' sh p2popt invite --nodes 3 mine.csv --yes --name ulm $here "$@"; }
join() { line=$(ticket "$1") && start "$1" "$1" p2popt join "$line" mine.csv --yes --name "site$1" $here $2; }
all_end() {
    exits 0 0 && exits 1 0 && exits 2 0 && cmp 0/mine-model/study.json 1/mine-model/study.json &&
        cmp 0/mine-model/study.json 2/mine-model/study.json
}

one_consent() {
    scene sites && invite --study "$features" && join 1 && join 2 && all_end && agrees 2/mine-model 0.1 0.05 &&
        said 1.log "death: cox(days, status) ~ treated + age" "noisy sums" "site=site2" "Table 1"
}
check "three sites get all tables of a study with one ticket each" one_consent

other_study() {
    sed -i 's/ + age$//' 1/mine-model/swarm.yaml || return 1
    for rank in 0 1; do start $rank $rank p2popt node --swarm mine-model/swarm.yaml --key mine-model/site.cert; done
    logs 0 "study.*hash" && logs 1 "study.*hash"
}
check "the handshake refuses another study" other_study

short_form() {
    scene short && sed -i '2,30s/east\|west/north/' 2/mine.csv && invite --label status --problem logistic:positive=dead &&
        join 1 && join 2 && all_end && said 1/mine-model/coefficients.csv ward=north && said 1.log "the event is status=dead" &&
        p2popt solve --study 1/mine-model/study.yaml 0/mine.csv >out && said out "logistic(status) ~ age + ward + treated"
}
check "the short form is a study, with a level that only a guest has" short_form

# refusal NAME AWK TEXT [OPTION]: the statement changes the table of site 2, which alone learns the reason.
refusal() {
    scene "$1" && awk -F, -v OFS=, "NR > 1 { $2 } 1" ../2/mine.csv >2/mine.csv &&
        invite --label status --problem logistic:positive=dead && join 1 && logs 0 "has agreed" && join 2 "$4" && exits 2 2 &&
        exits 0 1 && exits 1 1 && said 2.log "$3" && said 0.log "the data set of node 2 (site2) does not allow this study" &&
        ! grep -F "$3" 0.log 1.log
}
check "the invitation ends if a guest writes 1 and 2 for 0 and 1" refusal codes '$3++' "treated is 2"
check "and if it has too few rows for its limits" refusal limits "" "expected at least 200" --limits=rows=200

other_run() {
    p2popt invite --nodes 3 0/mine.csv --label visits --problem ridge --yes $here 2>err
    is $? 2 status && said err "this run is not a study and reports no p-values, because a study has no problem ridge" "--yes does not"
}
check "a short form that is no study says why, and needs the consent" other_run
plan
