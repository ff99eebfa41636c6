#!/bin/sh
# Three folders stand in for three machines. Ulm invites the others, and each site writes patients-model/model.json.
# The records are synthetic, so the sites accept the disclosure risks caused by any earlier study of them.
cd "$(dirname "$0")" || exit
set -- --yes --accept-findings --force
(cd ulm && p2popt invite --nodes 3 patients.csv --label outcome --name ulm --host 127.0.0.1 "$@") | {
    for site in bonn hof; do
        read -r ticket || exit
        (cd $site && p2popt join "$ticket" patients.csv --name $site "$@" >log 2>&1 || tail -n 1 log >&2) &
    done
    cat && wait
}
