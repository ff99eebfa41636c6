#!/bin/sh
# The results of federated regression, which 0.9.0 was the last release to have. It wrote the files in studies/, with
# `reference --study study.yaml` on the three centres of tests/swarm/fits/trial.csv, and `predict` on its first three rows.
. "$SRCDIR/tests/lib/swarm_lib.sh"
studies=$SRCDIR/tests/compatibility/studies
last="0.9.0 was the last release with federated regression"
cp "$SRCDIR/tests/swarm/fits/trial.csv" . && head -n 4 trial.csv >new.csv || exit 99

predicts() {
    "$P2POPT" predict --model "$studies/$1.json" new.csv >found && paste -d , found "$studies/$1.csv" |
        awk -F, '{ print } NR > 1 { far += ($(NF / 2) / $NF - 1) ^ 2 > 1e-16 } END { exit far || NR != 4 }'
}
check "a Poisson model with an exposure gives the recorded predictions" predicts rate
check "and so does a linear model of a logarithm" predicts log-label
no_means() {
    printf '%s\n' dose,ward 1,A NA,B >gaps.csv &&
        ! "$P2POPT" predict --model "$studies/log-label.json" csv:missing=mean:gaps.csv 2>err && said err "expected complete rows"
}
check "a model without the means of its columns invents no value for a gap" no_means

# This release cannot apply a Cox model, or a model with derived features: dose:years in interaction.json, and
# log(years) in logarithm.json. Such files look like linear models of the columns, but would give wrong results.
# refuses ARGUMENT...: the command exits with status 2, and its only output is one line that refers to 0.9.0.
refuses() {
    "$P2POPT" "$@" >out 2>err
    is $? 2 status && is "$(wc -l <err)" 1 lines && said err "$last" && ! test -s out
}
for model in cox interaction logarithm; do
    check "predict refuses $model.json" refuses predict --model "$studies/$model.json" new.csv
done
check "a run does not start from such a model" refuses run --transport sim --nodes 2 --warm-start "$studies/logarithm.json" \
    --data sample:heart --problem least-squares

results() {
    rm -rf old && mkdir old && cat "$studies/rate.json" >old/model.json && echo {} >old/study.json &&
        echo term,estimate,standard_error,low,high,statistic,p_value >old/coefficients.csv
}
replaces() {
    results || return 1
    ! "$P2POPT" "$@" --output old 2>err && said err --force || return 1
    cmp old/model.json "$studies/rate.json" || return 1
    "$P2POPT" "$@" --output old --force >out 2>err || return 1
    ! grep -r p_value old
}
check "reference replaces a study's model only with --force" replaces \
    reference csv:use=dose:trial.csv --label ill
check "and so does a run whose model has no coefficient table" replaces \
    run csv:use=dose:trial.csv --label ill --problem svm --transport sim
moves() {
    results || return 1
    "$P2POPT" init --nodes 1 --data sample:heart --rounds 3 --tolerance 0 --output site >out 2>err || return 1
    sed -i 's|tcp://127.0.0.1:|ipc://|' site/swarm.yaml || return 1
    "$P2POPT" node --swarm site/swarm.yaml --rank 0 --key site/node-0.cert_secret --output old >out 2>err || return 1
    cmp old/earlier-1/model.json "$studies/rate.json" || return 1
    said old/earlier-1/coefficients.csv p_value || return 1
    ! test -e old/coefficients.csv
}
check "a node moves it aside, together with its coefficients" moves
plan
