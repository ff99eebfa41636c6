#!/bin/sh
# The short form `COMMAND FILE --label COLUMN`, in which the tool infers the data options and the problem from the
# file.
. "$SRCDIR/tests/lib/swarm_lib.sh"

# table ROWS NAMES CELLS [SITE]: awk expressions give the cells of row j. x is a number, and ill has two classes.
table() {
    awk -v rows=$1 -v names="$2" -v site=${4:-0} 'BEGIN {
        OFS = ","
        print names
        for (j = 0; j < rows; j++) {
            x = 4 + (7 * j + 3 * site) % 31 / 10
            ill = x + j % 5 / 2 + site / 2 > 7 ? "yes" : "no"
            print '"$3"'
        }
    }'
}
reference() { rm -rf t-model && "$P2POPT" reference "$@" >out 2>err; }

# chooses NAMES CELLS OPTIONS PROBLEM [OPTION VALUE]: with the first column as the label, the tool must choose these
# data options and this problem. The equivalent options that it prints must give the same model.
chooses() {
    table 60 "$1" "$2" >t.csv && reference t.csv --label 1 ${5-} ${6-} || return 1
    said err "csv:$3,missing=drop,scale=standard:t.csv" && grep -e "--problem $4\$" err || return 1
    eval "\"\$P2POPT\" reference $(sed -n 's/.*equivalent options: //p' err) --output again.json" || return 1
    cmp again.json t-model/model.json && rm again.json || return 1
    "$P2POPT" predict --model t-model/model.json t.csv
}
check "two texts are logistic" chooses y,x 'ill, x' label=y logistic
check "and so are any two numbers" chooses y,x '2 + j % 2 * 2, x' label=y,text=y logistic:positive=4 -p logistic:positive=4
larger() { chooses y,x '2 + j % 2 * 8, x' label=y,text=y logistic && said err 'the positive class is "10"'; }
check "of which the larger is the event by default" larger
check "three texts are softmax" chooses y,x '"c" j % 3, x' label=y softmax:lambda=0.001
check "and so are ten integers" chooses y,x 'j % 10, x' label=y softmax:lambda=0.001
check "also with gaps" chooses y,x 'j % 3 * 5, x' label=y,text=y softmax:lambda=0.001
check "eleven integers are a regression" chooses y,x 'j % 11, x' label=y least-squares
check "and so are three fractions" chooses y,x 'j % 3 / 2, x' label=y least-squares
# The years are consecutive and "fluid" ends in "id", so both could be mistaken for identifiers.
check "identifiers are left out, but years and fluid are not" chooses y,n,PatientID,subject,year,fluid \
    'ill, j + 1, 9000 + j * 7 % 60, "S" j % 12, 1950 + j, j * 7 % 60' label=y,skip=n/PatientID/subject logistic
check "and so are numbers of records, but no counts" chooses y,patientid,record_no,node_number \
    'ill, 9000 + j * 7 % 61, j * j, j * 7 % 40' label=y,skip=patientid/record_no logistic
check "names, constant and empty columns are left out" chooses y,name,unit,none,flag,x \
    'ill, "N" j % 30, "mg", "", j % 2 ? "x" : "", x' label=y,skip=name/unit/none/flag logistic
check "a few numbers next to words are categories" chooses y,kids 'ill, j % 3 == 2 ? "2+" : j % 3' \
    label=y,text=kids logistic
check "a point among numbers is missing" chooses y,x 'ill, j == 7 ? "." : x' \
    'label=y,na=./NA/NaN/nan/?/(N/A)/(n/a)/(#N/A)/<NA>/NULL/null' logistic
check "names may have any characters" chooses "\"ill, or not\",a/b,c:d,it's,x" 'ill, 1, 1, 1, x' \
    "label=(ill, or not),skip=(a/b)/3/it'\\''s" logistic
long=$(printf '%0130d' 0 | tr 0 a)
check "long names become numbers" chooses y,$long,b$long,x 'ill, 1, 1, x' label=y,skip=2/3 logistic

other_files() {
    table 60 'y,9,3' 'ill, x, j % 4' | tr ,. ';,' >t.txt || return 1
    reference t.txt --label y || return 1
    said out "odds ratio" || return 1
    said err csv:label=y,header=yes, "semicolon, decimal comma" || return 1
    table 60 y,x 'ill, x' | reference - --label y || return 1
    said out "--model model/model.json" || return 1
    test -s model/model.json
}
check "other suffixes, separators and headers, and a pipe" other_files

explicit() {
    table 60 y,name,a,x '2 + j % 2 * 2, "N" j % 30, j % 7, x' >t.csv || return 1
    reference csv:scale=range,skip=a,text=name:t.csv --label y --problem svm --output mine || return 1
    said err "csv:label=y,skip=a,text=name/y,missing=drop,scale=range:t.csv --problem svm" || return 1
    test -s mine/model.json && ! test -e t-model || return 1
    reference --data t.csv --label y --problem ridge || return 1
    said err csv:label=y,skip=name,missing
}
check "explicit options win" explicit
listed() { table 60 y,visit,x 'ill, j + 1, x' >t.csv && reference csv:use=visit:t.csv --label y && grep '^visit ' out; }
check "use keeps a column that looks like an identifier" listed

refuses() { # NAMES CELLS MESSAGE
    table 60 "$1" "$2" >t.csv
    reference t.csv --label y
    is $? 2 status && is "$(wc -l <err)" 1 lines && said err "$3" && ! test -e t-model
}
check "a typing error is not a category" refuses y,x 'ill, j == 7 ? "4.O" : x' 'has numbers, but also "4.O": correct'
check "names are no label" refuses y,x '"N" j, x' 'too many different texts for classes'
check "a label needs two values" refuses y,x '1, x' 'has the same value in all rows'
check "the alphabet chooses no event" refuses y,x 'j % 3 ? "LIVING" : "DECEASED", x' 'logistic:positive=TEXT'
check "a model needs a feature" refuses y,id 'ill, j' 'no feature remains'
check "a wrong label gets a suggestion" refuses x,y_ 'ill, x' 'such as "y_"'

# The numbers are from Logit of statsmodels.
is_optimal() {
    echo $(json coefficients <$1 | json glucose) $(json intercept <$1) |
        awk '{ print; exit NF != 2 || ($1 - 2.098698103) ^ 2 > 1e-10 || ($2 + 12.254789694) ^ 2 > 1e-10 }'
}
patients() {
    table $2 patient,sex,glucose,ill '"P" site "-" int(j / 2), j % 2 ? "female" : "male", x, ill' $1
}
mkdir 0 1 2 && patients 0 300 >0/mine.csv && patients 1 200 >1/mine.csv && patients 2 25 >2/mine.csv
{ cat 0/mine.csv && sed 1d 1/mine.csv && sed 1d 2/mine.csv; } >all.csv
runs() {
    "$P2POPT" run all.csv --label ill --force >out 2>err && said err 'left out as identifiers: "patient"' &&
        said out "p2popt predict --model all-model/model.json" && is_optimal all-model/model.json
}
gossips() {
    runs && said err "--nodes 4" && said out "Status          converged" "Network         4 nodes" "Error bound"
}
check "run gossips to the model of statsmodels" gossips
solves() { "$P2POPT" reference all.csv --label ill --output solved >out 2>err && is_optimal solved/model.json; }
check "reference finds it too" solves
keeps() {
    for command in run reference; do
        ! "$P2POPT" $command all.csv --label sex -p logistic:positive=male 2>err && said err --force && is_optimal all-model/model.json || return 1
    done
    "$P2POPT" run all.csv --label sex -p logistic:positive=male --force && is "$(json label <all-model/model.json)" sex label
}
check "only --force replaces it" keeps
stands_alone() {
    for command in run reference "init --nodes 2 --output all.csv"; do
        ! "$P2POPT" $command all.csv --label ill 2>err && is "$(wc -l <err)" 1 "lines of $command" || return 1
    done
}
check "and no choices precede the refusal" stands_alone
is_brief() {
    "$P2POPT" run all.csv --label ill --transport sim --force "$@" >out 2>err &&
        said err "auto chooses" "p2popt: all.csv: 2 classes" && is "$(grep -c scale=standard err)" 1 specs
}
brief() { is_brief --problem logistic:lambda=0.001 && said err "chooses --method gossip-lbfgs"; }
check "run prints the spec once, and the choice of auto" brief
prices() {
    table 200 price,x,size '1e6 * x + 123457 * (j % 7), x, j % 11' >prices.csv &&
        "$P2POPT" run prices.csv --label price --tolerance 1e-6 --transport sim >out && said out "Status          converged"
}
check "a large label reaches a tolerance below the rounding errors of f" prices
fit_is_that_of_predict() { # TABLE
    "$P2POPT" run "$1" --label price --transport sim --force >out &&
        fit=$("$P2POPT" predict --model prices-model prices.csv --output p.csv --force | grep -o 'RMSE .*, R2 .*') &&
        said out "$fit over all 200 rows"
}
fits() { fit_is_that_of_predict prices.csv && fit_is_that_of_predict csv:scale=range,skip=size:prices.csv; }
check "the summary of a regression has the RMSE and the R2 of predict" fits
tunes() {
    "$P2POPT" tune all.csv --label ill --trials 2 --json >tuned.json && said tuned.json skip=patient &&
        "$P2POPT" run --tuned tuned.json --transport sim
}
check "tune has the same specs" tunes
sites() {
    (cd 0 && "$P2POPT" init mine.csv --label ill --nodes 3 --output ../s --security none) || return 1
    sed "s|tcp://127.0.0.1:\([0-9]*\)|ipc://$work/\1|" s/swarm.yaml >swarm.yaml
    pids=
    for i in 0 1 2; do
        (cd $i && exec "$P2POPT" node --swarm ../swarm.yaml $(data_of ../swarm.yaml) --rank $i --output out --allow-disclosure) >$i.out 2>$i.err &
        pids="$pids $!"
        started="$started $!"
    done
    for pid in $pids; do
        ends "$pid" 60
        is $status 0 status || return 1
    done
    is_optimal 2/out/model.json && ! grep P0- 2/out/model.json
}
check "with init, each site has its own file, and keeps its identifiers" sites
node_is_brief() {
    said 2.out "Result files    out: model.json, node-2.jsonl, node-2.npy" || return 1
    ls 2/out/node-2.jsonl 2/out/node-2.npy || return 1
    "$P2POPT" init --nodes 1 --output one --security none --problem quadratic --method cold --rounds 2 --tolerance 0 >out || return 1
    sed "s|tcp://127.0.0.1:\([0-9]*\)|ipc://$work/\1|" one/swarm.yaml >swarm.yaml || return 1
    "$P2POPT" node --swarm swarm.yaml --rank 0 2>2.err || return 1
    grep "parameters: .*=" 2.err && ! grep "parameters: .*[1-9][0-9]\{4\}" 2.err
}
check "a node logs its parameters with three digits, and names its results" node_is_brief
# factorises NAMES CELLS: the table has a row, a column and a rating.
factorises() {
    table 60 "$1" "$2" >ratings.csv || return 1
    "$P2POPT" run ratings.csv --label rating --problem matfac:rows=60,cols=5 --transport sim --rounds 20 --tolerance 0 \
        --output "factors-$n" 2>err
    is $? 0 status && said err "csv:label=rating,missing=drop:ratings.csv"
}
check "the indices of a matrix factorisation are not standardised" factorises user,item,rating 'j % 12, j % 5, x'
check "nor are they left out as identifiers" factorises user_id,item_id,rating 'j, j % 5, x'
keeps_unequal_indices() {
    table 2000 user,item,rating 'j, j % 2, x' >ratings.csv || return 1
    "$P2POPT" run ratings.csv --label rating --problem matfac:rows=2000,cols=2 --transport sim --rounds 2 --tolerance 0 \
        --output unequal 2>err
    is $? 0 status && ! grep scale= err
}
check "nor is there advice to scale them" keeps_unequal_indices
elsewhere() {
    ! "$P2POPT" init /none/mine.csv --label ill --nodes 3 --output e 2>err && said err "name the problem" &&
        "$P2POPT" init /none/mine.csv --label ill --nodes 3 --output e --problem logistic &&
        said e/swarm.yaml csv:label=ill,na=auto,missing=drop,scale=standard:/none/mine.csv
}
check "init needs the problem if the file is elsewhere" elsewhere
plan
