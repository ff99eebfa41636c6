#!/bin/sh
# Three folders stand in for one company's plants. Ulm invites the others, and each site writes machines-model/model.json.
# The plants may see each other's data, so each consents with --allow-disclosure.
cd "$(dirname "$0")" || exit
set -- --yes --allow-disclosure --force
(cd ulm && p2popt invite --nodes 3 machines.csv --label outcome --site-name ulm --host 127.0.0.1 "$@") | {
    for site in bonn hof; do
        read -r ticket || exit
        (cd $site && p2popt join "$ticket" machines.csv --site-name $site "$@" >log 2>&1 || tail -n 1 log >&2) &
    done
    cat && wait
}
