#!/bin/sh
# Installs the project, and runs the examples of the README in order, in one shell, as a user who is not root.
# The nodes of the tutorial and the study of p2popt-sites(7) follow.
. "$SRCDIR/tests/swarm_lib.sh"
. "$SRCDIR/tests/readme_lib.sh"

readme=$SRCDIR/README.md
"$SRCDIR/tests/page-checks/extract-readme" "$readme" >script
echo "sh examples/hospitals/three-sites.sh" >>script
guide=$SRCDIR/man/p2popt-sites.7
sed -n '/^\.Sh REAL NODES/,/^\.Ed/p' "$SRCDIR/man/p2popt-tutorial.7" | sed '1,/^\.Bd/d; $d; s/\\e/\\/; s/ node\$i/ tutorial$i/' >>script
sed -n '/^\.Dl p2popt run --study/ s|^\.Dl \(.*\)|(cd examples/hospitals \&\& \1)|p; s|^\.Dl \(p2popt run\) |\1 examples/hospitals/ulm/|p' "$guide" >>script
echo "sh examples/hospitals/three-sites.sh >again 2>&1" >>script
cp -R home/examples/hospitals home/later && sed -i 's|--label outcome|--study ../study.yaml|' home/later/three-sites.sh || exit 99
echo "sh later/three-sites.sh >later/output 2>&1" >>script
(export XDG_STATE_HOME="$work/home/.local/state" && fix_noise home/examples/hospitals/*/patients.csv) || exit 99
check "the examples run" runs
check "the hospitals run a second time" said home/again "the study is complete"
check "the hospitals run after another study of their tables" said home/later/output "the study is complete"
# nodes_converge PREFIX LAST-RANK
nodes_converge() { for i in $(seq 0 "$2"); do said "home/$1$i/model.json" '"reached": true' || return; done; }
check "the nodes of the README converge" nodes_converge sites/swarm/result- 2
check "each of them has read its own file" is "$(json sites <home/sites/swarm/result-0/model.json | json rows | xargs)" "277 207 131" rows
check "the nodes of the tutorial converge" nodes_converge tutorial 3
check "the network has its accuracy" grep -E '^validation: classifies 9[7-9]' output
check "the attacked model has its accuracy" grep -E '^classifies 8[67]' output
check "its figure is that of the README" grep -E '^approximate: the error on the honest sites is at most 0.01' output
check "the short form ends with a model" said home/patients-model/model.json '"reached": true'

cd home/examples/hospitals || exit 99
ulm=ulm/patients-model
identical() { cmp $ulm/model.json bonn/patients-model/model.json && cmp $ulm/model.json hof/patients-model/model.json; }
check "all sites have the same model" identical
coefficient() { json coefficients <$ulm/model.json | json "$1"; }
model() { json "$1" <$ulm/model.json; }
measure() { "$P2POPT" predict --model $ulm --json new.csv 2>/dev/null | json "$1"; }
probability() { "$P2POPT" predict --model $ulm new.csv 2>/dev/null | sed -n "$(($1 + 1))s/.*,//p"; }
error() { awk -F, -v term="$1" '$1 == term { print $3 }' $ulm/coefficients.csv; }
agrees() {
    while read -r kind name expected; do
        echo "$kind $name $expected $($kind "$name")"
    done <reference.txt | awk 'NF != 4 || ($3 - $4) ^ 2 > 1e-16 * $3 ^ 2 { print; wrong = 1 } END { exit wrong || NR == 0 }'
}
has_little_noise() {
    "$P2POPT" solve --study $ulm/study.yaml ulm/patients.csv bonn/patients.csv hof/patients.csv --output exact >/dev/null &&
        paste -d, exact/coefficients.csv $ulm/coefficients.csv |
        awk -F, 'NR > 1 && $3 && (($13 - $2) ^ 2 > (0.1 * $3) ^ 2 || ($14 / $3 - 1) ^ 2 > 0.03 ^ 2) { print; exit 1 }'
}
check "the estimates are within 0.1 standard errors of those with exact sums" has_little_noise
ulm=exact
check "coefficients, standard errors, probabilities, accuracy and AUC agree with statsmodels to 1e-8" agrees
described() {
    is "$(model sites | json rows | xargs)" "277 207 131" rows && is "$(model classes)" '["no","yes"]' classes &&
        is "$(model reached) $(model failed_sites) $(model f_is_estimate)" "true [] false" run &&
        is "$(model warnings)" "[]" warnings
}
check "the model names its sites and classes" described
shows_the_table() {
    sed -n '/^\.Bd -literal$/,/\.\.\.$/p' "$guide" | sed '1d; $d' >shown && [ -s shown ] && ! grep -vxFf "$work/output" shown &&
        said hof/log "using secure aggregation"
}
check "the study is masked, and its rehearsal has the tables of the guide" shows_the_table
cd "$work" || exit 99

check "the C program finds the mean" said output "3.000000 3.000000 5.000000"
check "the Python program finds the mean" said output "[3. 3. 5.]"

# quotes FILE LANGUAGE: the file has each line of this block of the README.
quotes() {
    awk -v fence="\`\`\`$2" '/^```$/ { inside = 0 } inside && $0 != "..." { $1 = $1; print } $0 == fence { inside = 1 }' "$readme" >quoted
    awk '{ $1 = $1; print }' "$SRCDIR/$1" >lines
    [ -s quoted ] && ! grep -vxFf lines quoted
}
check "the README quotes the C example" quotes examples/embed.c c
check "the README quotes the Python example" quotes examples/embed.py python
links_exist() { grep -o ']([^)]*)' "$readme" | tr -d '])(' | (cd "$SRCDIR" && xargs ls); }
check "the links of the README lead to files" links_exist
check "the README has at most 1000 words" [ "$(wc -w <"$readme")" -le 1000 ]
plan
