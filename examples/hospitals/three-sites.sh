#!/bin/sh
# Three folders stand for three machines. Ulm invites the others, and each site writes patients-model/model.json.
cd "$(dirname "$0")" || exit
(cd ulm && p2popt invite --nodes 3 patients.csv --label outcome --name ulm --host 127.0.0.1 --yes --force) | {
    for site in bonn hof; do
        read -r ticket || exit
        (cd $site && p2popt join "$ticket" patients.csv --name $site --yes --force >log 2>&1) &
    done
    cat && wait
}
