#!/bin/sh
# Tables that gave wrong results without a word. Three sites meet with the short form and all defaults.
. "$SRCDIR/tests/swarm_lib.sh"
. "$SRCDIR/tests/sites_lib.sh"
. "$SRCDIR/tests/meeting_lib.sh"
mkdir 0 1 2 || exit 99

# tables SCENE ROWS HEADER STATEMENTS: the statements print row j of a site.
tables() {
    scene "$1" || return 1
    for rank in 0 1 2; do
        awk -v site=$rank -v rows="$2" 'function draw() { seed = seed * 16807 % 2147483647; return seed / 2147483647 }
            BEGIN { seed = 4711 + 100003 * site; OFS = ","; print "'"$3"'"; for (j = 0; j < rows; j++) { '"$4"' } }' >$rank/t.csv
    done
    fix_noise 0/t.csv && for rank in 1 2; do (XDG_STATE_HOME=$PWD/records$rank && fix_noise $rank/t.csv) || return 1; done
}
meet() {
    start 0 0 sh -c 'exec "$@" >../tickets' sh p2popt invite --nodes 3 --yes $here "$@"
    for rank in 1 2; do
        line=$(ticket $rank) || show_logs || return 1
        start $rank $rank env XDG_STATE_HOME="$PWD/records$rank" p2popt join "$line" t.csv --yes $here
    done
}
fit() { meet "$@" && exits 0 0 && exits 1 0 && exits 2 0; }
# holds TERM CONDITION: on its ratio and its p-value.
holds() { awk -F, -v term="$1" '$1 == term { print; ratio = $8; p = $7; ok = '"$2"' } END { exit !ok }' 1/t-model/coefficients.csv; }

# Smoking causes both coffee and illness. With imputed answers on smoking, coffee has an odds ratio above 1.2.
confounder() {
    tables gaps 3000 coffee,smokes,ill 's = draw() < 0.4; c = draw() < 0.3 + 0.4 * s; y = draw() < 0.15 + 0.3 * s
        print c, draw() < 0.3 ? "" : s ? "yes" : "no", y' && fit t.csv --label ill && holds coffee 'p > 0.05' &&
        { cat 0/t.csv && sed -s 1d [12]/t.csv; } >all.csv && p2popt solve csv:missing=mean:all.csv --label ill --output 1/t-model --force >out &&
        holds coffee 'ratio > 1.2' && said out "can bias all terms"
}
check "gaps in a confounder give no effect to an exposure, unless the user imputes" confounder

survivors() {
    tables event 200 months,status,marker 'm = 2 * draw() - 1; t = -60 * exp(-0.7 * m) * log(draw()); end = 10 + 60 * draw()
        print t < end ? t : end, t < end ? "DECEASED" : "LIVING", m' &&
        ! p2popt invite --nodes 3 --yes $here csv:time=months:0/t.csv --label status 2>err && said err '"DECEASED" and "LIVING"' &&
        fit csv:time=months,event=DECEASED:t.csv --label status && holds marker 'ratio > 1.5' &&
        said 1.log "the event is status=DECEASED" && said 1/t-model/model.json '"event": "status=DECEASED"'
}
check "the event of a Cox model is declared, and the results name it" survivors

lost_rows() {
    tables lost 200 days,died,treated 'print site == 1 && j < 77 ? "" : 1 + int(900 * draw()), draw() < 0.5, draw() < 0.5' &&
        fit csv:time=days:t.csv --label died && said 2.log "77 more rows are left out" && said 0/t-model/model.json '"left_out": 77'
}
check "all sites learn how many rows one of them has left out" lost_rows
predicts() {
    printf 'treated\n1\nNA\n' >new.csv && ! p2popt predict --model 0/t-model csv:missing=mean:new.csv 2>err &&
        said err "expected complete rows"
}
check "the model of a study invents no value for a prediction" predicts

codes() {
    tables codes 200 treated,sex,ill 't = draw() < 0.5; m = draw() < 0.5
        print site == 1 ? 2 - t : t, site == 2 ? (m ? "male" : "female") : m ? "M" : "F", draw() < 0.5 - 0.2 * t' &&
        printf '%s\n' 'columns: {treated: {}, sex: {codes: any}, ill: {codes: [0, 1]}}' 'models:' \
            '  both: logistic(ill) ~ treated + sex' '  one: logistic(ill) ~ treated' >0/study.yaml && fit t.csv --study study.yaml &&
        said 2.log 'caveat: column "treated": the sites have different' 'caveat: column "sex": the sites have different' &&
        said 1/t-model/models/one/model.json 'column \"treated\"' && ! grep sex 1/t-model/models/one/model.json
}
check "other codes and spellings at one site are caveats, if the study does not declare them" codes
several() { ! p2popt plot --forest 1/t-model 2>err && said err "expected one of them, as in 1/t-model/models/NAME"; }
check "the forest plot asks for one of several models" several

no_auc() { ! p2popt invite --nodes 3 --yes $here 0/t.csv --label ill --shard own:validation=25% 2>err && said err validation; }
check "the sites compute no common AUC, which could not be exact" no_auc
plan
