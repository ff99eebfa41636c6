#!/bin/sh
# Each site reads its own file, a bad table stops only its site, and a fit names what is wrong with a table.
. "$SRCDIR/tests/lib/swarm_lib.sh"

# table SEED [AWK]: 200 rows with cost = 250 age + 330 bmi + noise. The statements may change the cells of row j.
table() {
    awk -v seed="$1" 'BEGIN {
        print "age,bmi,sex,cost"
        for (j = 1; j <= 200; j++) {
            age = 18 + (31 * j + 7 * seed) % 47
            bmi = 18 + (53 * j + 11 * seed) % 241 / 10
            sex = (j + int(j / 7)) % 2 ? "female" : "male"
            cost = 250 * age + 330 * bmi + (17 * j + seed) % 101 - 50
            '"$2"'
            print age "," bmi "," sex "," cost
        }
    }'
}
printf 'north west\nwest east\n' >net.edges

# found TABLE [OPTION]...: run init for the sites north, west and east. Each gets a folder with only its own key.
found() {
    rm -rf s north west east
    # shellcheck disable=SC2086 # It is a list.
    "$P2POPT" init ${form---label cost} --topology net.edges -o s "$@" >init.out 2>init.err || { cat init.err; return 1; }
    for site in north west east; do
        mkdir $site && cp s/graph-0.edges s/node-$site.cert_secret $site &&
            sed "s|tcp://127.0.0.1:\([0-9]*\)|ipc://$work/\1|" s/swarm.yaml >$site/swarm.yaml || return 1
    done
}
# node SITE ARGUMENT...
node() {
    site=$1
    shift
    "$P2POPT" node --swarm $site/swarm.yaml --allow-disclosure "$@" >$site.out 2>$site.err &
    track "$site"
}
exits() {
    ends "$(pid_of "$1")" 60
    is "$status" "$2" "status of $1" || { cat "$1.err"; return 1; }
}
all_succeed() { exits north 0 && exits west 0 && exits east 0; }
# estimate TERM VALUE [FOLDER]: the fitted coefficient is within 1 % of this value.
estimate() {
    awk -F, -v term="$1" -v value="$2" '$1 == term { print; found = ($2 / value - 1) ^ 2 < 1e-4 } END { exit !found }' \
        "${3:-north/result-north}/coefficients.csv"
}
table 1 >a.csv && table 2 'if (j % 20 == 0) bmi = "unknown"' >b.csv && table 3 >c.csv

# ---- a site describes its own file

# b.csv marks missing values as "unknown", and german.csv as "k.A.". The configuration must not depend on which site's
# file init has read.
any_founder() {
    found a.csv || return 1
    mv s/swarm.yaml first.yaml || return 1
    found b.csv || return 1
    is "$(grep '^data' s/swarm.yaml | sed s/b.csv/a.csv/)" "$(grep '^data' first.yaml)" "the key data" || return 1
    table 3 'if (j == 7) bmi = "k.A."' >german.csv || return 1
    found a.csv || return 1
    node north a.csv
    node west b.csv
    node east german.csv
    all_succeed || return 1
    estimate bmi 330 || return 1
    said west.err '"unknown" appears among numbers' || return 1
    cmp north/result-north/model.json west/result-west/model.json
}
check "a site recognises its words for missing values, whoever has run init" any_founder
check "the names of a graph file are those of the sites" said init.out node-west.cert_secret "# east, "
check "the logs show them" said west.err "node 1 (west)"

predicts() { head -21 b.csv | sed 2,20d >one.csv && "$P2POPT" predict --model north/result-north one.csv; }
check "a prediction recognises such words too" predicts

own_options() {
    table 2 'if (j % 20 == 0) bmi = "refused"' | sed '1s/$/,größe/; 1!s/$/,1/; s/,/;/g' | iconv -f utf-8 -t utf-16 >b.txt || return 1
    found csv:na=x,delimiter=comma:a.csv || return 1
    ! grep 'na=x\|delimiter' s/swarm.yaml || return 1
    node north a.csv
    node west csv:encoding=utf-16,delimiter=semicolon:b.txt --na refused
    node east c.csv
    all_succeed || return 1
    estimate bmi 330 || return 1
    said west.err 'so they are ignored: "größe"'
}
check "a site has its own options, and its further column is ignored" own_options

# ---- a bad table stops only its own site

# refused FILE CAUSE TEXT...: west withdraws because of this file. East logs the general cause, and west the details.
refused() {
    node west "$1"
    exits west 2 || return 1
    wait_for 60 said east.err "node 1 (west) has withdrawn until it is restarted: $2" || return 1
    shift 2 || return 1
    said west.err "$@"
}
found a.csv && node north a.csv && node east c.csv
table 2 'if (j == 7 || j == 90) sex = "femal"' >rare.csv
check "a rare level names its rows" refused rare.csv "its data set has a level with too few rows: sex" '"femal"' "row 7, 90"
unfit="its data set lacks a column, or has invalid values in it"
sed '1s/bmi/B MI/' b.csv >name.csv
check "a name in another spelling is proposed" refused name.csv "$unfit: bmi" 'rename the column "B MI" to "bmi"'
table 2 'sex = j % 2' >codes.csv
check "numbers instead of text are refused" refused codes.csv "$unfit: sex" "expected text"
table 2 'if (j == 9) age = "secret"' >word.csv
check "the advice for a word is an option of node" refused word.csv "$unfit: age" "row 9" "--na=WORD"
printf '%% A comment\n@RELATION costs\n' >arff.csv
check "another format is named" refused arff.csv "its data set cannot be read" "the format is ARFF"

status_has_names() { "$P2POPT" status --swarm north/swarm.yaml "$(awk '/ipc:/ { print $NF; exit }' north/swarm.yaml | tr -d '"')" >out &&
    said out "0 (north)" "1 (west)"; }
check "status finds the only key, and shows the names" status_has_names

repaired() { node west b.csv && all_succeed && estimate age 250 && ! grep 'femal"\|secret\|B MI' north.err east.err; }
check "the others have waited, and have learnt no cell" repaired

dry_run() { "$P2POPT" node --swarm west/swarm.yaml --dry-run "$@" >out 2>err; }
other_class() {
    table 1 'cost = cost > 20000 ? "yes" : "no"' >yes.csv || return 1
    found yes.csv || return 1
    sed '5s/[a-z]*$/yse/' yes.csv >typo.csv || return 1
    dry_run yes.csv || return 1
    ! dry_run typo.csv || return 1
    said err '"yse" in row 4'
}
check "a third class is found before the start" other_class

classifier() { found yes.csv --problem "$1" && dry_run yes.csv && ! dry_run typo.csv && said err '"yse" in row 4'; }
check "also by svm" classifier svm
check "and by softmax with a given number of classes" classifier softmax:classes=2

# Like `found`, with explicit --data, --shard and --problem options instead of --label.
long_form() {
    form='--shard own --problem least-squares'
    found --data "$@"
    set -- $?
    unset form
    return "$1"
}
long_form csv:label=last,na=x,scale=standard:a.csv && node north a.csv && node east c.csv
check "with the long form too, a bad table stops only its site" refused name.csv "$unfit: bmi"

other_order() {
    table 4 | awk -F, '{ print $4 "," $3 "," $2 "," $1 "," (NR == 1 ? "ward" : NR % 3) }' >order.csv || return 1
    node west order.csv
    all_succeed || return 1
    estimate bmi 330 || return 1
    said west.err 'ignored: "ward"' || return 1
    ! grep na=x s/swarm.yaml
}
check "its label keeps its name, and its options for reading stay at their site" other_order

no_table() { long_form csv:delimiter=tab:far.csv && said init.err "the columns are not known" && ! grep delimiter s/swarm.yaml; }
check "init says so if it has no table" no_table

probes() {
    for site in north west east; do
        "$P2POPT" probe --swarm $site/swarm.yaml --bytes 1kB --rounds 4 >$site.out 2>$site.err &
        track "$site"
    done
    all_succeed && said north.out "to 1 neighbour"
}
found a.csv
check "probe finds the only key" probes

# ---- codes for missing values

# warned AWK CODE: the dry run suspects that this number stands for missing values, until --na declares it.
warned() { table 2 "$1" >t.csv && dry_run t.csv && said err 'warning: column "bmi"' "use --na=$2" &&
    dry_run t.csv --na "$2" && ! grep warning err; }
silent() { table 2 "$1" >t.csv && dry_run t.csv && ! grep warning err; }
found a.csv
check "a site is warned of -99" warned 'if (j % 50 == 0) bmi = -99' -99
check "of 9999" warned 'if (j % 50 == 0) bmi = 9999' 9999
check "of -200 in a wide column" warned 'bmi = j % 50 ? 10 * j : -200' -200
check "but not of the zeros of a sparse column" silent 'bmi = j % 9 ? 0 : 1000 + j'
check "nor of a long tail" silent 'bmi = int(10000 / (int(j / 3) + 1))'
check "nor of -1 among small integers" silent 'bmi = j % 5 - 1'

in_run() {
    table 2 'if (j % 50 == 0) bmi = -99' >t.csv || return 1
    node north a.csv
    node west t.csv
    node east c.csv
    all_succeed || return 1
    said west.err 'warning: column "bmi": 4 cells contain -99' || return 1
    ! grep -e 'contain -99' north.err east.err west/result-west/*.json*
}
check "the warning stays at its site" in_run

# ---- collinear columns

no_estimate() {
    folder=$1
    shift
    for term; do
        grep "^$term,," "$folder/coefficients.csv" || { cat "$folder/coefficients.csv"; return 1; }
    done
    said "$folder/model.json" "these terms have no estimate"
}
collinear() {
    for i in 1 2 3; do
        table $i | awk -F, '{ print $0 "," (NR == 1 ? "sum,title,one" : $1 + $2 "," ($3 == "male" ? "Mr" : "Ms") ",1") }' >$i.csv
    done
    found 1.csv || return 1
    node north 1.csv
    node west 2.csv
    node east 3.csv
    all_succeed || return 1
    no_estimate east/result-east sum title=Ms one || return 1
    estimate age 250 || return 1
    estimate bmi 330 || return 1
    said north.out "these terms have no estimate" || return 1
    cmp north/result-north/model.json east/result-east/model.json || return 1
    cmp north/result-north/model.json west/result-west/model.json
}
check "a sum, a level that follows from another column, and a constant get no estimate" collinear

one_machine() {
    "$P2POPT" run 1.csv --label cost --nodes 2 --transport sim -o one && no_estimate one sum title=Ms && estimate bmi 330 one
}
check "also in a run on one machine" one_machine

nearly() {
    for i in 1 2 3; do
        table $i | awk -F, '{ printf "%s,%s\n", $0, NR == 1 ? "mix" : sprintf("%.6f", $1 / 3 + $2 / 7) }' >n$i.csv
    done
    found n1.csv || return 1
    node north n1.csv
    node west n2.csv
    node east n3.csv
    all_succeed || return 1
    cmp north/result-north/model.json east/result-east/model.json || return 1
    cmp north/result-north/model.json west/result-west/model.json
}
check "the sites of a nearly collinear table write the same model" nearly

# The cost depends on the duration of a job, which is a millionth of the range of its start and end. The duration is
# the former age, so `end` must get the coefficient 250.
short_jobs() {
    for i in 1 2 3; do
        table $i | awk -F, 'NR == 1 { print "start,end,bmi,cost"; next }
            { start = 1.7e9 + NR * 7654321.1 % 3e7; printf "%.1f,%.1f,%s,%s\n", start, start + $1, $2, $4 }' >j$i.csv
    done
    "$P2POPT" run j1.csv --label cost --transport sim -o jobs && estimate end 250 jobs
}
check "a nearly collinear term stays if the fit needs it" short_jobs

jobs_at_sites() {
    for i in 1 2 3; do
        awk -F, '{ print $0 "," (NR == 1 ? "twice" : 2 * $3) }' j$i.csv >k$i.csv
    done
    found k1.csv || return 1
    node north k1.csv
    node west k2.csv
    node east k3.csv
    all_succeed || return 1
    estimate end 250 || return 1
    no_estimate east/result-east twice
}
check "also at sites, which know only the Hessian" jobs_at_sites

solved() { "$P2POPT" reference 1.csv --label cost --output solved.json && said solved.json "these terms have no estimate"; }
check "solve finds collinear columns" solved

# Column x260 repeats x259, but the search for dependent terms is limited to 256 parameters.
wide() {
    awk 'BEGIN { for (j = 0; j <= 600; j++) {
        line = j ? j % 17 : "cost"
        for (k = 1; k <= 260; k++) { if (k < 260) cell = (r = (75 * r + 74) % 65537) % 100; line = line "," (j ? cell : "x" k) }
        print line } }' >wide.csv &&
        "$P2POPT" run wide.csv --label cost --nodes 2 --transport sim -o wide && said wide/model.json "may not be unique"
}
check "a larger table says that its coefficients may not be unique" wide
plan
