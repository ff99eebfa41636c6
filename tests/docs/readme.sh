#!/bin/sh
# Installs the project, and runs the examples of the README in order, in one shell, as a user who is not root.
# The first program of p2popt-python(7), the tutorial from REAL NODES onwards and the invitation of examples/plants follow.
. "$SRCDIR/tests/lib/swarm_lib.sh"
. "$SRCDIR/tests/lib/readme_lib.sh"

readme=$SRCDIR/README.md
"$SRCDIR/tests/docs/page-checks/extract-readme" "$readme" >script
# blocks LANGUAGE: the README's code blocks in this language.
blocks() { awk -v fence="\`\`\`$1" '/^```$/ { inside = 0 } inside { print } $0 == fence { inside = 1 }' "$readme"; }
blocks c >home/mean.c || exit 99
"$SRCDIR/tests/docs/page-checks/extract-code" "$SRCDIR/man/p2popt-python.7" mean.py >home/mean.py || exit 99
echo "python3 mean.py" >>script
echo "sh examples/plants/three-sites.sh >invited 2>&1" >>script
guide=$SRCDIR/man/p2popt-regression.7
sed -n '/^\.Sh REAL NODES/,$p' "$SRCDIR/man/p2popt-tutorial.7" |
    sed '/^\.Bd/,/^\.Ed/!d; /^\.[BE]d/d; s/\\e/\\/g; s/ node\$i/ tutorial$i/' >>script
cat >>script <<'END'
p2popt run --nodes 4 --data sample:heart --topology ring --method cold:step=1,gossip=0.5,dual=0.5 --tolerance 0 --rounds 1000
p2popt run --nodes 8 --problem matrix-game --transport sim >with-newton
p2popt run --nodes 8 --problem matrix-game --transport sim --second-order no >without-newton
END
echo "sh examples/plants/three-sites.sh >again 2>&1" >>script
echo "(mkdir alone && cp examples/plants/ulm/machines.csv alone && cd alone &&
    $(sed -n 's/^\.Ql \(p2popt reference .*\)/\1/p' "$guide") >output)" >>script
check "the examples run" runs
check "the plants meet by invitation" grep -E '^Status +converged' home/invited
check "they can do so a second time" grep -E '^Status +converged' home/again
# nodes_converge PREFIX LAST-RANK
nodes_converge() { for i in $(seq 0 "$2"); do is "$(outcome_in "home/$1$i/model.json")" converged outcome || return; done; }
check "the four nodes of the first example converge" nodes_converge myswarm/result- 3
check "the nodes with their own files converge" nodes_converge sites/swarm/result- 2
check "each of them has read its own file" is "$(json sites <home/sites/swarm/result-0/model.json | json rows | xargs)" "277 207 131" rows
check "the nodes of the tutorial converge" nodes_converge tutorial 3
check "the network has its accuracy" grep -E '^Validation +accuracy 9[7-9]' output
check "the game has its equilibrium" grep -E '^ +2 +0\.16666' output
check "the attacked model has its accuracy" grep -E '^Accuracy +8[67]' output
check "its error is certified" grep -E '^Verdict +approximate: the relative excess loss is at most 0.00' output
check "the plain recursion runs all its rounds" grep -E '^Status +.* after 1000 rounds' output
# takes_about ROUNDS FILE: the run has converged within a factor of 1.5 of the rounds that the manual states.
takes_about() {
    awk -v stated="$1" '/^Status +converged/ { print; rounds = $4 } END { exit !(rounds > stated / 1.5 && rounds < stated * 1.5) }' "$2"
}
check "the matrix game takes about 100 rounds with the Newton restart" takes_about 100 home/with-newton
check "it takes about 3,100 without" takes_about 3100 home/without-newton
check "the short form ends with a model" is "$(outcome_in home/machines-model/model.json)" converged outcome

cd home/examples/plants || exit 99
ulm=ulm/machines-model
identical() { cmp $ulm/model.json bonn/machines-model/model.json && cmp $ulm/model.json hof/machines-model/model.json; }
check "all sites have the same model" identical
coefficient() { json coefficients <$ulm/model.json | json "$1"; }
model() { json "$1" <$ulm/model.json; }
measure() { "$P2POPT" predict --model $ulm --json new.csv 2>/dev/null | json "$1"; }
probability() { "$P2POPT" predict --model $ulm new.csv 2>/dev/null | sed -n "$(($1 + 1))s/.*,//p"; }
agrees() {
    while read -r kind name expected; do
        echo "$kind $name $expected $($kind "$name")"
    done <reference.txt | awk 'NF != 4 || ($3 - $4) ^ 2 > 1e-12 { print; wrong = 1 } END { exit wrong || NR == 0 }'
}
check "coefficients, probabilities, accuracy and AUC agree with statsmodels to 1e-6" agrees
described() {
    is "$(model sites | json rows | xargs)" "277 207 131" rows && is "$(model classes)" '["no","yes"]' classes &&
        is "$(outcome_in $ulm/model.json) $(model failed_sites) $(model objective_is_estimate)" "converged [] false" run &&
        is "$(model warnings)" "[]" warnings
}
shows_the_table() {
    sed -n '/^\.Bd -literal$/,/^\.Ed$/p' "$guide" | sed '1d; $d' >shown && [ -s shown ] && ! grep -vxFf "$work/home/alone/output" shown
}
check "the table in p2popt-regression(7) is what its command prints" shows_the_table
cd "$work" || exit 99

check "the C program finds the mean" said output "x = (3.0000, 3.0000, 5.0000), converged"
check "the Python program finds the mean" said output "[3. 3. 5.]"

# The numbers in a summary depend on the machine, but its labels do not.
shows_real_output() {
    blocks text | sed '/^\.\.\.$/d; s/  .*/  /' >shown && [ -s shown ] || return 1
    while IFS= read -r start; do said output "$start" || return; done <shown
}
check "the output in the README is what the examples print" shows_real_output
quotes_python() { [ -s home/mean.py ] && ! grep -vxFf "$SRCDIR/examples/embed.py" home/mean.py; }
check "p2popt-python(7) quotes the Python example" quotes_python
pages_exist() { grep -o '`man [a-z0-9-]*`' "$readme" | tr -d '`' | while read -r _ page; do find "$SRCDIR/man" -name "$page.[1-8]" | grep . || exit; done; }
check "the manual pages that it names exist" pages_exist
plan
