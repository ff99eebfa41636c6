#!/bin/sh
# Offsets, weights, trials, reference levels and site effects, against the fits of R in fits/.
. "$SRCDIR/tests/lib/swarm_lib.sh"
fits=$SRCDIR/tests/swarm/fits
cp "$fits/trial.csv" . && head -n 4 trial.csv >new.csv
features=use=year/dose/ward

# agrees FIT FOLDER [ROWS]: the coefficients and three predictions match fits/FIT.txt to a relative 1e-7, as the
# tolerance auto promises.
agrees() {
    {
        awk -F, 'NR > 1 && !$NF { gsub(/[()]/, "", $1); print $1, $2 }' "$2/coefficients.csv" &&
            "$P2POPT" predict --model "$2" "${3:-new.csv}" | awk -F, 'NR > 1 { print "row" NR - 1, $NF }'
    } >got && is "$(wc -l <got)" "$(wc -l <"$fits/$1.txt")" lines &&
        paste -d ' ' got "$fits/$1.txt" | awk '$1 != $3 || ($2 - $4) ^ 2 > 1e-14 * $4 ^ 2 { print; exit 1 }'
}
# fits FIT LABEL OPTIONS: the tool chooses the model from the label. Each value of the column "centre" becomes a node.
fits() {
    "$P2POPT" run "csv:$features,$3:trial.csv" --label "$2" --shard column:centre --transport sim --output "$1" &&
        agrees "$1" "$1" "${4-}"
}
check "linear regression with weights and an offset" fits linear level weight=w,offset=shift
check "Poisson regression with weights and an exposure" fits poisson cases weight=w,exposure=years
check "successes out of trials" fits trials hits weight=w,trials=tries

# at_sites FOLDER LABEL OPTIONS [OPTIONS OF HOF]: three processes, each with its own rows. Returns the status of hof.
at_sites() {
    mkdir "$work/$1" && cd "$work/$1" || return 1
    for site in bonn hof ulm; do
        mkdir $site && grep "^centre\|^$site" ../trial.csv >$site/mine.csv && "$P2POPT" keygen $site/key.cert >/dev/null || return 1
    done
    (cd bonn && "$P2POPT" init "csv:$features,$3:mine.csv" --label "$2" --connect-timeout 20 --output .. \
        --site bonn=key.cert --site hof=../hof/key.cert --site ulm=../ulm/key.cert) &&
        sed -i "s|tcp://127.0.0.1:|ipc://$PWD/|" swarm.yaml && for site in bonn hof ulm; do cp swarm.yaml $site; done &&
        sed -i "s|$3|${4:-$3}|" hof/swarm.yaml || return 1
    for site in bonn ulm hof; do
        (cd $site && exec "$P2POPT" node --swarm swarm.yaml --key key.cert --output . --allow-disclosure >out 2>log) &
        started="$started $!" last=$!
    done
    ends $last 120
    cd "$work" && return "$status"
}
site_effects() {
    at_sites effects ill site=auto,reference=ward=C/site=hof || { cat effects/hof/log; return 1; }
    ! grep warning effects/hof/log && agrees sites effects/hof csv:site=bonn:new.csv &&
        ! "$P2POPT" predict --model effects/hof new.csv 2>err && said err "csv:site=NAME:FILE adds this one"
}
check "sites with their own tables get site effects and chosen reference levels" site_effects
other_options() {
    ! at_sites other level weight=w weight=tries && said other/hof/log "differ in the data option weight"
}
check "sites refuse different weights" other_options

# The expected effect of bonn is that of fits/sites.txt.
one_file() {
    "$P2POPT" run "csv:$features,site=auto,reference=ward=C/centre=hof:trial.csv" --label ill --shard column:centre \
        --transport sim --output one && sed -n 's/^centre=\(bonn,-0.22962921\).*/\1/p' one/coefficients.csv | grep .
}
check "the column of the shard rule gives site effects" one_file
skips() {
    "$P2POPT" reference "csv:use=year/ward,site=auto,skip=centre/ward:trial.csv" --label ill --shard column:centre \
        --output skips && is "$(cut -d, -f1 skips/coefficients.csv | xargs)" "term (intercept) year" terms
}
check "skip, which the messages suggest, wins over use and site" skips

# refuses OPTIONS LABEL TEXT [OPTION]...
refuses() {
    cd "$work" && options=$1 label=$2 text=$3
    shift 3
    ! "$P2POPT" run "csv:$options:trial.csv" --label "$label" --transport sim --output refused --force "$@" 2>err &&
        said err "$text"
}
check "a negative weight" refuses $features,weight=shift ill "expected at least 0"
check "more successes than trials" refuses $features,trials=w hits "expected integers, from 0 to the trials"
check "a negative count" refuses $features level "expected counts" --problem poisson
check "an unknown level" refuses $features,reference=ward=D ill "expected one of A, B, C"
check "a reference level with a penalty" refuses $features,reference=ward=B ill "reference has no effect" \
    --problem logistic:lambda=1
check "trials that the problem would ignore" refuses $features,trials=tries hits "takes no data option trials" --problem poisson
check "a label among the features" refuses use=year/ill ill "use=ill: another option already uses this column"
check "site effects without sites" refuses $features,site=auto ill "expected the shard rule own or column:NAME"

plan
